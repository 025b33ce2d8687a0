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

    /** Maps verbs of other tools to their possible equivalents here. */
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
     * Returns a parser that rejects the subcommand names of other tools. Otherwise {@code stop list} would be accepted
     * as {@code stop}.
     */
    public static Parser withoutAliases(List<Verb> verbs, List<Option> common) {
        return new Parser(verbs, common, false);
    }

    /** Returns the words that are not options. The first one selects the command. */
    public static List<String> words(List<String> typed, List<Option> common) {
        return OptionReader.lenient(common).read(typed).words();
    }

    /** @throws MisuseException if the command line is invalid */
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
     * Returns the command that a second word names, including aliases from other tools. An alias needs a further
     * argument, so {@code topics rm} alone describes the topic "rm".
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
