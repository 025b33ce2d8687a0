// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.parser;

import io.tailrace.cli.text.DidYouMean;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Parses a command line. Options may appear before, between or after the words of the command. */
public final class Parser {

    /**
     * A parsed command line.
     *
     * @param words the positional arguments, without the command's name
     */
    public record Parsed(CommandSpec spec, List<String> words, Map<String, List<String>> options) {}

    private static final Set<String> LISTS = Set.of("list", "ls");

    /** Maps subcommand names that other tools use, such as {@code rm}, to the subcommands that they may mean here. */
    private static final Map<String, List<String>> COMMAND_ALIASES = Map.of(
            "add", List.of("create", "set"),
            "create", List.of("set"),
            "remove", List.of("delete"),
            "rm", List.of("delete"),
            "seek", List.of("reset"));

    private final List<CommandSpec> specs;
    private final List<Option> common;
    private final boolean hasAliases;

    /** @param specs the commands that share one first word, such as {@code topics} */
    public Parser(List<CommandSpec> specs, List<Option> common) {
        this(specs, common, true);
    }

    private Parser(List<CommandSpec> specs, List<Option> common, boolean hasAliases) {
        this.specs = specs;
        this.common = common;
        this.hasAliases = hasAliases;
    }

    /**
     * Returns a parser that does not accept other tools' subcommand names as aliases. With aliases, a mistake such as
     * {@code stop list} would run {@code stop}.
     */
    public static Parser withoutAliases(List<CommandSpec> specs, List<Option> common) {
        return new Parser(specs, common, false);
    }

    /** Returns the arguments that are not options. The first of them is the command's name. */
    public static List<String> words(List<String> typed, List<Option> common) {
        return OptionReader.lenient(common).read(typed).words();
    }

    /**
     * Parses the arguments into a command, its positional arguments and its options.
     *
     * @throws MisuseException if the command line is invalid
     */
    public Parsed parse(List<String> typed) {
        List<Option> all = new ArrayList<>(common);
        specs.forEach(spec -> all.addAll(spec.options()));
        List<String> words = OptionReader.lenient(all).read(typed).words();
        Optional<CommandSpec> named = words.size() < 2 ? Optional.empty() : named(words.get(1), words.size() > 2);
        CommandSpec spec = named.or(this::plain)
                .orElseThrow(() -> new MisuseException("which of these? "
                        + String.join(
                                ", ", specs.stream().map(CommandSpec::name).toList())));
        List<Option> mine = new ArrayList<>(spec.options());
        mine.addAll(common);
        spec.subject().ifPresent(mine::add);
        OptionReader.Read read = OptionReader.strict(mine).read(typed);
        List<String> rest = new ArrayList<>(
                spec.subject().map(option -> read.options().get(option.name())).orElse(List.of()));
        rest.addAll(read.words().subList(named.isPresent() ? 2 : 1, read.words().size()));
        if (!read.options().containsKey("--help")) {
            check(spec, rest);
        }
        return new Parsed(spec, rest, read.options());
    }

    /**
     * Returns the subcommand that the second word of the command line names, also by another tool's alias. An alias
     * counts only if a further argument follows, so {@code topics rm} alone describes the topic named "rm".
     */
    private Optional<CommandSpec> named(String word, boolean hasMore) {
        Optional<CommandSpec> exact =
                specs.stream().filter(spec -> spec.second().equals(word)).findFirst();
        if (exact.isPresent() || !hasAliases) {
            return exact;
        }
        if (!hasMore) {
            return LISTS.contains(word) ? plain().filter(spec -> spec.minArguments() == 0) : Optional.empty();
        }
        return COMMAND_ALIASES.getOrDefault(word, List.of()).stream()
                .flatMap(name -> specs.stream().filter(spec -> spec.second().equals(name)))
                .findFirst();
    }

    private Optional<CommandSpec> plain() {
        return specs.stream().filter(spec -> spec.second().isEmpty()).findFirst();
    }

    private void check(CommandSpec spec, List<String> rest) {
        if (rest.size() < spec.minArguments()) {
            throw new MisuseException("tailrace " + spec.name() + " needs " + spec.takes());
        }
        if (rest.size() > spec.maxArguments()) {
            List<String> others = specs.stream()
                    .map(CommandSpec::second)
                    .filter(name -> !name.isEmpty())
                    .toList();
            throw new MisuseException("tailrace " + spec.name() + " takes "
                    + (spec.takes().isEmpty() ? "nothing more" : spec.takes()) + ", not '" + String.join(" ", rest)
                    + "'"
                    + (spec.second().isEmpty() ? DidYouMean.question(rest.get(0), others) : ""));
        }
    }
}
