// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.parser;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** Formats help texts. */
public final class Help {

    private static final int WIDTH = 100;

    private Help() {}

    /** Returns the help of one command. A command of one word, such as {@code topics}, also lists its subcommands. */
    public static String of(CommandSpec spec, List<CommandSpec> specs, List<Option> common) {
        StringBuilder text = new StringBuilder();
        text.append("Usage: tailrace ").append(spec.name());
        text.append(spec.takes().isEmpty() ? "" : " " + spec.takes()).append(" [OPTION...]\n\n");
        text.append(wrap(spec.about(), 0)).append('\n');
        if (spec.second().isEmpty() && specs.size() > 1) {
            text.append("\nCommands:\n")
                    .append(columns(specs.stream()
                            .filter(other -> !other.second().isEmpty())
                            .map(other -> new String[] {
                                other.name() + (other.takes().isEmpty() ? "" : " " + other.takes()),
                                firstSentence(other)
                            })
                            .toList()));
        }
        if (!spec.options().isEmpty()) {
            text.append("\nOptions:\n").append(options(spec.options()));
        }
        return text.append("\nOptions of all commands:\n")
                .append(options(common))
                .toString();
    }

    /** Returns the first sentence of the description, for lists of commands. */
    public static String firstSentence(CommandSpec spec) {
        int end = spec.about().indexOf(". ");
        return end < 0 ? spec.about() : spec.about().substring(0, end + 1);
    }

    private static String options(List<Option> options) {
        List<String[]> rows = new ArrayList<>();
        for (Option option : options) {
            rows.add(new String[] {
                String.join(", ", option.names()) + (option.value() == null ? "" : " " + option.value()), option.about()
            });
        }
        return columns(rows);
    }

    /** Formats rows of a name and a description as two aligned columns. A name that is too long gets its own line. */
    public static String columns(List<String[]> rows) {
        int left = rows.stream()
                        .mapToInt(row -> row[0].length())
                        .filter(length -> length <= 34)
                        .max()
                        .orElse(0)
                + 4;
        StringBuilder text = new StringBuilder();
        for (String[] row : rows) {
            String name = "  " + row[0];
            text.append(name);
            text.append(name.length() + 2 > left ? "\n" + " ".repeat(left) : " ".repeat(left - name.length()));
            text.append(wrap(row[1], left)).append('\n');
        }
        return text.toString();
    }

    private static String wrap(String text, int indent) {
        StringBuilder wrapped = new StringBuilder();
        int column = indent;
        for (String word : text.split(" ")) {
            if (column > indent && column + 1 + word.length() > WIDTH) {
                wrapped.append('\n').append(" ".repeat(indent));
                column = indent;
            } else if (column > indent) {
                wrapped.append(' ');
                column++;
            }
            wrapped.append(word);
            column += word.length();
        }
        return wrapped.toString();
    }

    /**
     * Prints the help or the version if the command line has {@code --help} or {@code --version}. Returns true in that
     * case, and the command must then not run.
     */
    public static boolean printIfAsked(
            Parser.Parsed parsed,
            List<CommandSpec> specs,
            List<Option> common,
            Supplier<String> version,
            PrintStream out) {
        if (parsed.options().containsKey("--help")) {
            out.print(of(parsed.spec(), specs, common));
            return true;
        }
        if (parsed.options().containsKey("--version")) {
            out.println(version.get());
            return true;
        }
        return false;
    }
}
