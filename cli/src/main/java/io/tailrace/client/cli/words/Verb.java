// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.cli.words;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A command.
 *
 * @param name as it is typed, such as {@code topics create}
 * @param takes what follows, such as {@code TOPIC [FILE]} or {@code GROUP...}
 * @param about what it does; the first sentence is in the list of commands
 * @param options besides those that all commands have
 * @param work what it does
 */
public record Verb(String name, String takes, String about, List<Option> options, Work work) {

    /** The work of a command. Returns the exit code. */
    @FunctionalInterface
    public interface Work {
        int run(TypedCommand call) throws Exception;
    }

    public Verb(String name, String takes, String about, Work work, Option... options) {
        this(name, takes, about, List.of(options), work);
    }

    public String first() {
        int space = name.indexOf(' ');
        return space < 0 ? name : name.substring(0, space);
    }

    /** The word after the first; empty for the command that has none. */
    public String second() {
        int space = name.indexOf(' ');
        return space < 0 ? "" : name.substring(space + 1);
    }

    /** The option by which other tools name what comes first here: {@code --topic orders}. */
    Optional<Option> subject() {
        return Stream.of("topic", "group")
                .filter(name -> words().findFirst()
                        .filter(word -> word.matches("\\[?" + name.toUpperCase(Locale.ROOT) + "\\b.*"))
                        .isPresent())
                .map(name -> Option.of("-" + name.charAt(0) + " --" + name, name.toUpperCase(Locale.ROOT), ""))
                .findFirst();
    }

    int least() {
        return (int) words().filter(word -> !word.startsWith("[")).count();
    }

    int most() {
        return takes.endsWith("...") || takes.endsWith("...]") ? Integer.MAX_VALUE : (int) words().count();
    }

    private Stream<String> words() {
        return takes.isEmpty() ? Stream.empty() : Stream.of(takes.split(" "));
    }
}
