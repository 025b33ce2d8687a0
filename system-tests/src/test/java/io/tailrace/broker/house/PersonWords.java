// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.house;

import io.tailrace.broker.Golden;
import io.tailrace.broker.house.Sources.Source;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Words that describe components as persons. A plain sentence names the component instead: "the client", "returns", "rejects".
 *
 * <p>Counted in comments, log messages and Markdown pages. Each module has a limit, which can only fall.
 */
final class PersonWords {

    private static final String LIMITS = "system-tests/src/test/resources/person-words.txt";
    private static final boolean REGENERATE = Boolean.getBoolean("tailrace.regenerate");
    private static final int PLACES_SHOWN = 10;

    private static final Pattern WORD =
            Pattern.compile("(?i)\\b(who|whom|whoever|whose|tells?|told|somebody|nobody|anybody|everybody)\\b");

    /** The parts of a source file that matter: strings count from the start of a log call to the end of its statement. */
    private static final Pattern TOKEN = Pattern.compile(
            "(?<log>\\bLOG\\.\\w+\\()|(?<end>;)|(?<comment>/\\*.*?\\*/|//[^\\n]*)"
                    + "|(?<string>\"\"\".*?\"\"\"|\"(\\\\.|[^\"\\\\\\n])*+\"|'(\\\\.|[^'\\\\\\n])*+')",
            Pattern.DOTALL);

    /** The name of a test, which is a sentence too. */
    private static final Pattern TEST_NAME = Pattern.compile("(?<=^ {4,8}void )\\w+(?=\\()");

    /** One such word. */
    private record Use(String path, int line, String word) {

        @Override
        public String toString() {
            return path + ":" + line + " " + word;
        }
    }

    private PersonWords() {}

    /** Modules that have more of these words than their limit, each with the places in the files that changed last. */
    static List<String> aboveLimits(List<Source> sources) throws IOException {
        Map<String, List<Use>> uses = sources.stream()
                .flatMap(source -> uses(source).stream())
                .collect(Collectors.groupingBy(use -> module(use.path()), TreeMap::new, Collectors.toList()));
        Map<String, Integer> limits = limits();
        if (REGENERATE) {
            Golden.assertFile(LIMITS, render(uses, limits));
        }
        List<String> above = new ArrayList<>();
        uses.forEach((module, found) -> {
            int limit = limits.getOrDefault(module, REGENERATE ? found.size() : 0);
            if (found.size() > limit) {
                above.add(module + ": " + found.size() + " words, limit " + limit + "; newest: " + newest(found));
            }
        });
        return above;
    }

    /** Names of tests with one of these words; the possessive is allowed, as it also refers to things. */
    static List<String> inTestNames(List<Source> sources) {
        return sources.stream()
                .filter(source -> source.isJava() && source.path().contains("/src/test/"))
                .flatMap(source -> source.lines().stream())
                .flatMap(line -> TEST_NAME.matcher(line).results().map(MatchResult::group))
                .filter(name -> WORD.matcher(name.replaceAll("(?=[A-Z])", " "))
                        .results()
                        .anyMatch(word -> !word.group().equalsIgnoreCase("whose")))
                .toList();
    }

    private static List<Use> uses(Source source) {
        String text = String.join("\n", source.lines());
        if (source.path().endsWith(".md")) {
            return uses(source, text, 0, text.length());
        }
        List<Use> uses = new ArrayList<>();
        if (source.isJava() || source.path().endsWith(".js")) {
            boolean logs = false;
            for (Matcher token = TOKEN.matcher(text); token.find(); ) {
                logs = token.group("log") != null || logs && token.group("end") == null;
                if (token.group("comment") != null || logs && token.group("string") != null) {
                    uses.addAll(uses(source, text, token.start(), token.end()));
                }
            }
        }
        return uses;
    }

    private static List<Use> uses(Source source, String text, int from, int to) {
        return WORD.matcher(text)
                .region(from, to)
                .results()
                .map(word -> new Use(source.path(), line(text, word), word.group()))
                .toList();
    }

    private static int line(String text, MatchResult word) {
        return 1
                + (int) text.substring(0, word.start())
                        .chars()
                        .filter(it -> it == '\n')
                        .count();
    }

    private static String module(String path) {
        int end = path.contains("/src/") ? path.indexOf("/src/") : path.indexOf('/');
        return end < 0 ? "root" : path.substring(0, end);
    }

    private static Map<String, Integer> limits() throws IOException {
        Path file = Golden.REPOSITORY.resolve(LIMITS);
        return Files.notExists(file)
                ? Map.of()
                : Files.readAllLines(file).stream()
                        .map(line -> line.split(" "))
                        .collect(Collectors.toMap(line -> line[0], line -> Integer.parseInt(line[1])));
    }

    private static String render(Map<String, List<Use>> uses, Map<String, Integer> limits) {
        return uses.entrySet().stream()
                .map(it -> it.getKey() + " "
                        + Math.min(it.getValue().size(), limits.getOrDefault(it.getKey(), Integer.MAX_VALUE)) + "\n")
                .collect(Collectors.joining());
    }

    private static String newest(List<Use> uses) {
        Map<String, FileTime> changed = uses.stream()
                .map(Use::path)
                .distinct()
                .collect(Collectors.toMap(path -> path, PersonWords::lastModified));
        return uses.stream()
                .sorted(Comparator.comparing((Use use) -> changed.get(use.path()))
                        .reversed())
                .limit(PLACES_SHOWN)
                .map(Use::toString)
                .collect(Collectors.joining(", "));
    }

    private static FileTime lastModified(String path) {
        try {
            return Files.getLastModifiedTime(Golden.REPOSITORY.resolve(path));
        } catch (IOException gone) {
            return FileTime.fromMillis(0);
        }
    }
}
