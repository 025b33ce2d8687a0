// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.parser;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The definition of a command.
 *
 * @param name the command's words, such as {@code topics create}
 * @param takes its positional arguments, such as {@code TOPIC [FILE]} or {@code GROUP...}
 * @param about its description; the list of commands shows the first sentence
 * @param options its own options, without the common ones
 * @param work its implementation
 */
public record CommandSpec(String name, String takes, String about, List<Option> options, Work work) {

    /** Runs a command and returns the exit code. */
    @FunctionalInterface
    public interface Work {
        int run(Invocation call) throws Exception;
    }

    public CommandSpec(String name, String takes, String about, Work work, Option... options) {
        this(name, takes, about, List.of(options), work);
    }

    public String first() {
        int space = name.indexOf(' ');
        return space < 0 ? name : name.substring(0, space);
    }

    /**
     * Returns the subcommand's name, such as {@code create} for {@code topics create}, or an empty string for a
     * top-level command.
     */
    public String second() {
        int space = name.indexOf(' ');
        return space < 0 ? "" : name.substring(space + 1);
    }

    /**
     * Returns the option that is accepted in place of this command's first positional argument, such as
     * {@code --topic orders}. Users of Kafka's tools are used to that form.
     */
    Optional<Option> subject() {
        return Stream.of("topic", "group")
                .filter(name -> words().findFirst()
                        .filter(word -> word.matches("\\[?" + name.toUpperCase(Locale.ROOT) + "\\b.*"))
                        .isPresent())
                .map(name -> Option.of("-" + name.charAt(0) + " --" + name, name.toUpperCase(Locale.ROOT), ""))
                .findFirst();
    }

    int minArguments() {
        return (int) words().filter(word -> !word.startsWith("[")).count();
    }

    int maxArguments() {
        return takes.endsWith("...") || takes.endsWith("...]") ? Integer.MAX_VALUE : (int) words().count();
    }

    private Stream<String> words() {
        return takes.isEmpty() ? Stream.empty() : Stream.of(takes.split(" "));
    }
}
