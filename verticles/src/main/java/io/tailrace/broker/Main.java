// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.tailrace.broker.command.ClientCommands;
import io.tailrace.broker.command.Commands;
import io.tailrace.broker.command.NativeLibraries;
import io.tailrace.broker.command.ServerLog;
import io.tailrace.broker.kafkatools.KafkaScripts;
import java.util.OptionalInt;

/**
 * The entry point of {@code tailrace}. Exit codes: 0 for success, 1 for failure, 2 for invalid usage or configuration.
 */
public final class Main {

    private Main() {}

    public static void main(String[] args) {
        String[] words = KafkaScripts.translate(args);
        boolean isNode = words.length > 0 && words[0].equals("start");
        if (isNode) {
            HostNames.limitJdkCache();
            ServerLog.open();
        }
        NativeLibraries.chooseDirectory();
        OptionalInt done = KafkaScripts.run(words);
        if (done.isEmpty() && !isNode) {
            ClientCommands.run(words);
        }
        int code = done.isPresent() ? done.getAsInt() : Commands.run(System.out, System.err, words);
        if (code != 0 || !KafkaScripts.isScript(words)) {
            System.exit(code);
        }
    }
}
