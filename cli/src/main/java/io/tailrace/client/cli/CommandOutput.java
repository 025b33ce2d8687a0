// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.cli;

import io.tailrace.client.cli.text.Json;
import io.tailrace.client.cli.text.Table;
import io.tailrace.client.cli.words.TypedCommand;
import java.util.Map;

/** Prints the result of a successful command, as JSON if that is asked for. Each method returns exit code 0. */
final class CommandOutput {

    private CommandOutput() {}

    static int print(TypedCommand call, Table table) {
        call.out().print(call.has("--json") ? table.json() : table.text());
        return 0;
    }

    /** One sentence about what was done. */
    static int say(TypedCommand call, String done) {
        call.out().println(call.has("--json") ? Json.text(Map.of("done", done)) : done);
        return 0;
    }
}
