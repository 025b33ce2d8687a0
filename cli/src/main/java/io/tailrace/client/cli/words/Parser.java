// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.cli.words;

import io.tailrace.client.cli.text.DidYouMean;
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
    public record Parsed(Verb verb, List<String> words, Map<String, List<String>> options) {}

    private static final Set<String> LISTS = Set.of("list", "ls");

    /** Maps subcommand names that other tools use, such as {@code rm}, to the subcommands that they may mean here. */
    private static final Map<String, List<String>> VERB_ALIASES = Map.of(
            "add", List.of("create", "set"),
            "create", List.of("set"),
            "remove", List.of("delete"),
            "rm", List.of("delete"),
            "seek", List.of("reset"));

    private final List<Verb> verbs;
    private final List<Option> common;
    private final boolean hasAliases;

    /** @param verbs the commands that share one first word, such as {@code topics} */
    public Parser(List<Verb> verbs, List<Option> common) {
        this(verbs, common, true);
    }

    private Parser(List<Verb> verbs, List<Option> common, boolean hasAliases) {
        this.verbs = verbs;
        this.common = common;
        this.hasAliases = hasAliases;
    }

    /**
     * Returns a parser that does not accept other tools' subcommand names as aliases. With aliases, a mistake such as
     * {@code stop list} would run {@code stop}.
     */
    public static Parser withoutAliases(List<Verb> verbs, List<Option> common) {
        return new Parser(verbs, common, false);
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
        verbs.forEach(verb -> all.addAll(verb.options()));
        List<String> words = OptionReader.lenient(all).read(typed).words();
        Optional<Verb> named = words.size() < 2 ? Optional.empty() : named(words.get(1), words.size() > 2);
        Verb verb = named.or(this::plain)
                .orElseThrow(() -> new MisuseException("which of these? "
                        + String.join(", ", verbs.stream().map(Verb::name).toList())));
        List<Option> mine = new ArrayList<>(verb.options());
        mine.addAll(common);
        verb.subject().ifPresent(mine::add);
        OptionReader.Read read = OptionReader.strict(mine).read(typed);
        List<String> rest = new ArrayList<>(
                verb.subject().map(option -> read.options().get(option.name())).orElse(List.of()));
        rest.addAll(read.words().subList(named.isPresent() ? 2 : 1, read.words().size()));
        if (!read.options().containsKey("--help")) {
            check(verb, rest);
        }
        return new Parsed(verb, rest, read.options());
    }

    /**
     * Returns the subcommand that the second word of the command line names, also by another tool's alias. An alias
     * counts only if a further argument follows, so {@code topics rm} alone describes the topic named "rm".
     */
    private Optional<Verb> named(String word, boolean hasMore) {
        Optional<Verb> exact =
                verbs.stream().filter(verb -> verb.second().equals(word)).findFirst();
        if (exact.isPresent() || !hasAliases) {
            return exact;
        }
        if (!hasMore) {
            return LISTS.contains(word) ? plain().filter(verb -> verb.minArguments() == 0) : Optional.empty();
        }
        return VERB_ALIASES.getOrDefault(word, List.of()).stream()
                .flatMap(name -> verbs.stream().filter(verb -> verb.second().equals(name)))
                .findFirst();
    }

    private Optional<Verb> plain() {
        return verbs.stream().filter(verb -> verb.second().isEmpty()).findFirst();
    }

    private void check(Verb verb, List<String> rest) {
        if (rest.size() < verb.minArguments()) {
            throw new MisuseException("tailrace " + verb.name() + " needs " + verb.takes());
        }
        if (rest.size() > verb.maxArguments()) {
            List<String> others = verbs.stream()
                    .map(Verb::second)
                    .filter(name -> !name.isEmpty())
                    .toList();
            throw new MisuseException("tailrace " + verb.name() + " takes "
                    + (verb.takes().isEmpty() ? "nothing more" : verb.takes()) + ", not '" + String.join(" ", rest)
                    + "'"
                    + (verb.second().isEmpty() ? DidYouMean.question(rest.get(0), others) : ""));
        }
    }
}
