// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.protocol.BackupProtocol;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The command to restore one topic, parsed from the arguments of {@link BackupProtocol}.
 *
 * @param name the name of the new topic
 * @param backup the folder of another cluster; empty for this cluster's own
 * @param atMs restores the newest point up to this time
 * @param settings override the settings that the topic had
 * @param isPartial true to restore all that is readable of a damaged or partial point
 * @param token identifies the command while its sender polls; empty if the sender does not poll
 */
record RestoreRequest(
        String topic,
        String name,
        Optional<String> backup,
        Optional<Long> atMs,
        Optional<Long> replicas,
        Map<String, String> settings,
        boolean isPartial,
        String token) {

    /** @throws IOException if a number is malformed */
    static RestoreRequest parse(String topic, Map<String, String> arguments) throws IOException {
        Map<String, String> settings = new TreeMap<>();
        arguments.forEach((key, value) -> {
            if (key.startsWith(BackupProtocol.CONFIG)) {
                settings.put(key.substring(BackupProtocol.CONFIG.length()), value);
            }
        });
        return new RestoreRequest(
                topic,
                arguments.getOrDefault(BackupProtocol.AS, topic),
                Optional.ofNullable(arguments.get(BackupProtocol.BACKUP)),
                number(arguments, BackupProtocol.AT_MS),
                number(arguments, BackupProtocol.REPLICAS),
                settings,
                arguments.containsKey(BackupProtocol.PARTIAL),
                arguments.getOrDefault(BackupProtocol.TOKEN, ""));
    }

    private static Optional<Long> number(Map<String, String> arguments, String name) throws IOException {
        try {
            return Optional.ofNullable(arguments.get(name)).map(Long::valueOf);
        } catch (NumberFormatException malformed) {
            throw new IOException(name + " must be a number", malformed);
        }
    }
}
