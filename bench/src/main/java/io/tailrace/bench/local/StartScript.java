// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.local;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/** Builds the shell command for {@link io.tailrace.bench.Target#startCommand}. */
public final class StartScript {

    private StartScript() {}

    /**
     * Returns a script that runs the command in the folder, writes its output to the file {@code log}, and prints the
     * pid.
     *
     * @param fresh a shell command that initializes the empty {@code data} directory, or an empty string if the broker
     *     does that itself
     */
    public static String of(Path folder, String fresh, List<String> command) {
        return "cd " + quoted(folder.toString())
                + " && { [ \"${KEEP:-}\" = 1 ] || { rm -rf data" + (fresh.isEmpty() ? "" : " && " + fresh)
                + "; }; } && {"
                // Unset inherited TAILRACE_* variables, so that they do not configure the node under test.
                + " for name in $(env | sed -n 's/^\\(TAILRACE_[A-Z0-9_]*\\)=.*/\\1/p'); do unset \"$name\"; done; "
                + command.stream().map(StartScript::quoted).collect(Collectors.joining(" "))
                + " > log 2>&1 < /dev/null & echo $!; }";
    }

    static String quoted(String word) {
        return "'" + word.replace("'", "'\\''") + "'";
    }
}
