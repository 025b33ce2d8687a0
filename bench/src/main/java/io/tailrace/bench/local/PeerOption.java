// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.local;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;

/** A value of {@code --peer}, which is {@code LOCATION} or {@code NAME=LOCATION}. */
public record PeerOption(Optional<String> name, String location) {

    public static PeerOption parse(String text) {
        int equals = text.matches("[^/=]+=.+") && !Files.exists(Path.of(text)) ? text.indexOf('=') : -1;
        return new PeerOption(
                equals < 0 ? Optional.empty() : Optional.of(text.substring(0, equals)), text.substring(equals + 1));
    }

    /** Returns the peer's name in the report, with a number if another side has that name. */
    public String uniqueName(String defaultName, Set<String> taken) {
        return OwnBrokers.unique(name.orElse(defaultName), taken);
    }
}
