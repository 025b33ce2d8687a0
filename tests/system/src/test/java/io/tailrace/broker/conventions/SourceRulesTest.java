// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.conventions.Sources.Source;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Rules for the source that no compiler knows, in place of a large style checker. Each failure names the file, the line and the replacement.
 */
@Tag("slow")
final class SourceRulesTest {

    private static final String[] PURE = {"protocol/src/main/", "log-store/src/main/", "cluster/src/main/"};
    /** Not pure: they stand between the pure parts and a library or the file system. */
    private static final String[] ADAPTERS = {"log-store/src/main/java/io/tailrace/log/disk/"};

    private static final List<Source> SOURCES = Sources.all();

    /** A forbidden pattern, the files that it applies to, and its replacement. */
    private record Ban(Pattern what, Predicate<Source> where, String instead) {

        static Ban of(String what, Predicate<Source> where, String instead) {
            return new Ban(Pattern.compile(what), where, instead);
        }
    }

    private static final Predicate<Source> JAVA = Source::isJava;
    private static final Predicate<Source> MAIN = JAVA.and(Source::isMain);
    private static final Predicate<Source> PURE_MAIN = MAIN.and(source -> source.isIn(PURE) && !source.isIn(ADAPTERS));

    /** These slow down periodic work that has not failed. */
    private static final Pattern OWN_DOUBLING = Pattern.compile("/(Rebalancer|SendRate)\\.java$");

    private static final List<Ban> BANS = List.of(
            Ban.of("\\bsynchronized\\b\\s*\\(", PURE_MAIN, "nothing: pure code is owned by one thread"),
            Ban.of("\\bvolatile\\s+\\w+(<.*>)? \\w+( =|;)", PURE_MAIN, "nothing: pure code is owned by one thread"),
            Ban.of("\\.parallelStream\\(|\\.parallel\\(\\)", MAIN, "a loop on the thread that owns the data"),
            Ban.of("System\\.(out|err)\\b", MAIN.and(source -> !terminal(source)), "an SLF4J logger"),
            Ban.of("printStackTrace\\(", JAVA, "log.error(text, cause) at the place that handles it"),
            Ban.of("new Random\\(\\)", JAVA, "new Random(seed), with the seed printed on failure"),
            Ban.of("ThreadLocal\\.withInitial|new ThreadLocal<", MAIN, "a field of what owns the thread"),
            Ban.of("ObjectInputStream|implements Serializable", MAIN, "a codec of our own"),
            Ban.of(
                    "(?i)(retry|backoff|pause|delay)\\w*[mn]s\\)? (<<|\\* 2\\b|\\*= 2)|(min|clamp)\\(.*\\b2 \\* \\w*(retry|backoff|pause|delay)\\w*[mn]s\\b",
                    MAIN.and(source -> !OWN_DOUBLING.matcher(source.path()).find()),
                    "Backoff.delayMs"),
            Ban.of("@author\\b", JAVA, "nothing: the history knows"),
            Ban.of("\\bTODO\\b|\\bFIXME\\b|\\bXXX\\b", JAVA, "an issue"),
            Ban.of("@Disabled\\b(?!\\(\")", JAVA, "@Disabled with the reason, or a test that runs"),
            Ban.of("\\bMockito\\b|\\bmock\\(", JAVA, "the real thing, or a small fake behind its seam"),
            Ban.of(
                    "org\\.awaitility\\.Awaitility",
                    JAVA.and(source ->
                            !source.path().endsWith("support/Eventually.java") && !source.isIn("test-kit/samples/")),
                    "Eventually, which leaves an uncaught exception to the test that has caused it"),
            Ban.of("import (static )?[a-z.]+\\.\\*;", JAVA, "imports one by one"));

    private static final Pattern VAGUE =
            Pattern.compile("(Manager|Utils?|Common|Impl|Base|Data|Info|Helper|Misc)\\.java$");

    /** The top folders of every Linux system, and those of the image. */
    private static final String FOLDERS = "bin|bitnami|data|dev|etc|lib|mnt|opt|proc|run|sbin|sys|tmp|usr|var";

    /** The first names of HTTP routes, JSON pointers and placeholders. */
    private static final String NOT_FILES =
            "access|actuator|admin|api|associations|client|compatibility|config|connection|console|contexts|frames|groups"
                    + "|io|latest|metadata|mode|path|pod|properties|protocol|q|realms|rest|rt|schemas|scope|simulated|src|streams|subjects|tenants|topics|versions";

    @Test
    void bannedCallsAreNotUsed() {
        List<String> found = new ArrayList<>();
        for (Source source : SOURCES) {
            if (source.path().endsWith("conventions/SourceRulesTest.java")) {
                continue;
            }
            for (Ban ban : BANS) {
                if (ban.where().test(source)) {
                    matches(source, ban.what()).forEach(line -> found.add(line + "\n    instead: " + ban.instead()));
                }
            }
        }
        assertThat(found).isEmpty();
    }

    /** Without a handler, Vert.x logs an error for a closed connection, although the caller handles that failure. */
    @Test
    void httpRequestsHaveAnExceptionHandler() {
        Pattern opens = Pattern.compile("\\.request\\(\\w");
        Pattern handles = Pattern.compile("\\b(request|open)\\.exceptionHandler\\(");
        List<Source> callers = SOURCES.stream()
                .filter(MAIN)
                .filter(source -> source.lines().contains("import io.vertx.core.http.HttpClient;"))
                .filter(source -> !matches(source, opens).isEmpty())
                .toList();
        assertThat(callers).isNotEmpty();
        assertThat(callers.stream()
                        .filter(source -> matches(source, handles).isEmpty())
                        .map(Source::path))
                .as("call request.exceptionHandler before the request is sent")
                .isEmpty();
    }

    @Test
    void everyPackageHasAPackageInfo() {
        Set<String> packages = SOURCES.stream()
                .filter(MAIN)
                .filter(source -> !source.path().endsWith("/module-info.java")) // it is in no package
                .map(source -> source.path().substring(0, source.path().lastIndexOf('/')))
                .collect(Collectors.toCollection(TreeSet::new));
        Set<String> paths = SOURCES.stream().map(Source::path).collect(Collectors.toSet());
        assertThat(packages).isNotEmpty().allMatch(folder -> paths.contains(folder + "/package-info.java"));
    }

    @Test
    void everyPackageIsNullMarked() {
        assertThat(SOURCES.stream().filter(MAIN).filter(source -> source.path().endsWith("package-info.java")))
                .isNotEmpty()
                .allMatch(source -> source.lines().contains("@NullMarked"));
    }

    @Test
    void everyJavaFileNamesItsLicence() {
        assertThat(SOURCES.stream().filter(JAVA))
                .isNotEmpty()
                .allMatch(source -> source.lines().get(0).equals("// SPDX-License-Identifier: Apache-2.0"));
    }

    @Test
    void noClassHasAVagueName() {
        assertThat(SOURCES.stream().filter(JAVA).map(Source::path))
                .filteredOn(path -> !path.endsWith("/reactor/TransactionManager.java")) // as Reactor Kafka has it
                .filteredOn(path -> !path.endsWith("ratis/util/LogUtils.java")) // replaces the class of that name
                .noneMatch(path -> VAGUE.matcher(path).find());
    }

    @Test
    void classNamesAreUniqueWithinAModule() {
        Map<String, List<String>> paths = SOURCES.stream()
                .filter(JAVA)
                .map(Source::path)
                .filter(path -> path.contains("/src/") && !path.endsWith("package-info.java"))
                .collect(Collectors.groupingBy(path -> path.replaceFirst("/src/.*/", ":")));
        paths.values().removeIf(same -> same.size() == 1);
        assertThat(paths).isEmpty();
    }

    /** A path of the author's machine means nothing to a reader. */
    @Test
    void absolutePathsBeginWithAKnownName() {
        Pattern unknown =
                Pattern.compile("(?<![^\\s\"'`=:(\\[>])/(?!(%s|%s)/)[a-z]+/[a-z.]".formatted(FOLDERS, NOT_FILES));
        assertThat(SOURCES.stream()
                        .filter(source -> !source.path().equals("mvnw")) // Apache's script, with parts of URLs
                        .flatMap(source -> matches(source, unknown).stream()))
                .as("use a relative path, or add the first name of a new route to NOT_FILES")
                .isEmpty();
    }

    @Test
    void nothingNamesAPackageRegistry() {
        Pattern registry = Pattern.compile("https?://[a-z0-9.-]*(npmjs|pythonhosted|crates|repo1?)[a-z0-9.-]*/");
        assertThat(SOURCES.stream().flatMap(source -> matches(source, registry).stream()))
                .isEmpty();
    }

    /** Code in the first column of the troubleshooting page quotes a log line or an error, with {@code ...} for the variable parts. */
    @Test
    void quotedLogLinesExist() {
        Pattern firstCell = Pattern.compile("^\\|([^|]+)\\|.*");
        Pattern code = Pattern.compile("`([^`]+)`");
        List<String> texts = SOURCES.stream()
                .filter(source -> source.isMain() && !source.path().endsWith(".md"))
                .map(source -> String.join("\n", source.lines()).replaceAll("\"\\s*\\+\\s*\"", ""))
                .toList();
        List<String> quotes = SOURCES.stream()
                .filter(source -> source.path().equals("docs/operations/troubleshooting.md"))
                .flatMap(page -> page.lines().stream())
                .flatMap(line -> firstCell.matcher(line).results())
                .flatMap(cell -> code.matcher(cell.group(1)).results())
                .map(quote -> quote.group(1))
                .toList();
        assertThat(quotes).hasSizeGreaterThan(20).allMatch(quote -> texts.stream()
                .anyMatch(text -> has(text, quote)));
    }

    private static boolean has(String text, String quote) {
        int from = 0;
        for (String part : quote.split("\\.\\.\\.")) {
            int at = text.indexOf(part, from);
            if (at < 0) {
                return false;
            }
            from = at + part.length();
        }
        return true;
    }

    /** Commands and example programs talk to a terminal. */
    private static boolean terminal(Source source) {
        return source.isIn(
                "cli/src/main/java/io/tailrace/cli/",
                "bench/src/main/",
                "bench/drivers/src/main/",
                "examples/java/src/main/",
                "tests/support/src/main/java/io/tailrace/support/gate/GateCommand",
                "verticles/src/main/java/io/tailrace/broker/Main",
                "verticles/src/main/java/io/tailrace/broker/command/",
                "verticles/kafka-tools/src/main/");
    }

    private static List<String> matches(Source source, Pattern what) {
        List<String> found = new ArrayList<>();
        Matcher matcher = what.matcher("");
        for (int i = 0; i < source.lines().size(); i++) {
            if (matcher.reset(source.lines().get(i)).find()) {
                found.add(source.path() + ":" + (i + 1) + ": "
                        + source.lines().get(i).strip());
            }
        }
        return found;
    }
}
