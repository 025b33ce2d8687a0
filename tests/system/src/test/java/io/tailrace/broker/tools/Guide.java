// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tools;

import static io.tailrace.support.Eventually.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.FreePorts;
import io.tailrace.support.Golden;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Runs the commands of a page under {@code docs} as its reader would: in one bash, in an empty directory, with {@code bin} on the {@code PATH}.
 *
 * <ul>
 *   <li>Each command in a block fenced as {@code sh} must succeed.
 *   <li>In a block fenced as {@code console}, a command follows {@code $}, and must print the lines below it. There {@code ...} stands for any
 *       text. Only a command with such lines may fail.
 *   <li>{@code tailrace start} runs as in another terminal. The next command begins when the node serves.
 *   <li>The ports 8080 to 8089, 8443 and 9090 to 9099 are replaced by free ones, also where they are defaults. So are the cluster
 *       ports 19192, 19292, 19392 and 19492.
 * </ul>
 */
public final class Guide implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final Pattern BLOCK = Pattern.compile("(?ms)^```(sh|console)\n(.*?)^```$");
    private static final Pattern PORT = Pattern.compile("\\b(808\\d|8443|909\\d|19[1-4]92)\\b");
    private static final Pattern START = Pattern.compile("(\\w+=\\S+ )*tailrace start\\b");

    private final Map<Integer, Integer> ports = new HashMap<>();
    private final String page;
    private final Installation installation;
    private final Process shell;
    private int commandCount;
    private boolean keepsListeners;

    private Guide(String page) throws IOException, InterruptedException {
        this.page = page;
        this.installation = Installation.unpack();
        ProcessBuilder builder = installation.asUser("bash").redirectErrorStream(true);
        builder.environment().remove("XDG_CONFIG_HOME");
        builder.environment().put("TAILRACE_JVM_OPTS", installation.startQuickly());
        builder.environment().put("TAILRACE_SERVER", "localhost:" + port(9092));
        this.shell = builder.redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
        send("top=$PWD; PATH=$top/bin:$PATH; mkdir reader printed; cd reader; HOME=$PWD");
    }

    /** Opens a page such as {@code operations/security.md}. Its nodes run until {@link #close}. */
    public static Guide open(String name) throws IOException, InterruptedException {
        return new Guide(Files.readString(Golden.REPOSITORY.resolve("docs").resolve(name)));
    }

    /** Returns the port that replaces one of the page. */
    public int port(int written) {
        return ports.computeIfAbsent(written, any -> written > 19_000 ? FreePorts.inARow(3) : FreePorts.one());
    }

    /** Leaves the nodes' ports to the files that the page writes, in all sections. */
    public void keepListeners() {
        keepsListeners = true;
    }

    /** Returns the directory in which the commands run. */
    public Path dir() {
        return installation.home().resolve("reader");
    }

    /** Runs and checks the blocks between a heading such as {@code ## Set up} and the next heading of the second level. */
    public void follow(String heading) throws IOException, InterruptedException {
        int from = page.indexOf(heading + "\n");
        assertThat(from).as("the position of the heading %s", heading).isNotNegative();
        int to = page.indexOf("\n## ", from);
        String section = page.substring(from, to < 0 ? page.length() : to);
        replaceDefault(section, "listeners", "TAILRACE_LISTENERS", "PLAINTEXT://localhost:9092");
        replaceDefault(section, "http.port", "TAILRACE_HTTP_PORT", "8080");
        int before = commandCount;
        Matcher block = BLOCK.matcher(section);
        while (block.find()) {
            if (block.group(1).equals("sh")) {
                for (Iterator<String> lines = block.group(2).lines().iterator(); lines.hasNext(); ) {
                    run(command(lines));
                }
            } else {
                for (String step : block.group(2).substring(2).split("(?m)^\\$ ", -1)) {
                    check(step.lines().iterator());
                }
            }
        }
        assertThat(commandCount).as("commands under %s", heading).isGreaterThan(before);
    }

    /** Runs a command that must succeed, and returns its output. */
    public String run(String command) throws IOException {
        Installation.Result result = type(command);
        assertThat(result.code()).as("%s%n%s", command, result.printed()).isZero();
        return result.printed();
    }

    /** A variable would also win over a file that the page writes. */
    private void replaceDefault(String section, String key, String variable, String value) throws IOException {
        send(
                keepsListeners || section.contains("\n" + key + "=")
                        ? "unset " + variable
                        : "export " + variable + "=" + value);
    }

    private void check(Iterator<String> lines) throws IOException, InterruptedException {
        String command = command(lines);
        List<String> shown = new ArrayList<>();
        lines.forEachRemaining(line -> shown.add(withFreePorts(line).stripTrailing()));
        String expected = String.join("\n", shown).strip();
        String printed = expected.isEmpty() ? run(command) : type(command).printed();
        String pattern = Arrays.stream(expected.split("\\.\\.\\.", -1))
                .map(Pattern::quote)
                .collect(Collectors.joining(".*"));
        assertThat(printed.replaceAll("(?m)[ \t]+$", "").strip())
                .as(command)
                .matches(Pattern.compile(pattern, Pattern.DOTALL));
    }

    /** Takes lines until bash accepts them as a whole command. */
    private static String command(Iterator<String> lines) throws IOException, InterruptedException {
        String command = lines.next();
        while (command.endsWith("\\") || !isComplete(command)) {
            assertThat(lines).as("the rest of %s", command).hasNext();
            command = command + "\n" + lines.next();
        }
        return command;
    }

    /** An open here-document causes only a warning. */
    private static boolean isComplete(String command) throws IOException, InterruptedException {
        Process check = new ProcessBuilder("env", "LC_ALL=C", "bash", "-n", "-c", command).start();
        String errors = new String(check.getErrorStream().readAllBytes(), UTF_8);
        return check.waitFor() == 0 && errors.isEmpty();
    }

    private Installation.Result type(String command) throws IOException {
        String name = "printed/" + commandCount++;
        Path output = installation.home().resolve(name);
        Path status = installation.home().resolve(name + ".status");
        boolean isStart = START.matcher(command).lookingAt();
        String line = "{ :\n%s\n} > \"$top/%2$s\" 2>&1 < /dev/null; echo $? > \"$top/%2$s.status\""
                .formatted(isStart ? command.replaceFirst("\\s*&$", "") : command, name);
        send(isStart ? "(" + line + ") & disown" : line);
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(
                        read(status).endsWith("\n") || (isStart && read(output).contains("Ctrl-C stops it")))
                .as("%s has ended%n%s", command, read(output))
                .isTrue());
        String code = read(status).strip();
        return new Installation.Result(code.isEmpty() ? 0 : Integer.parseInt(code), read(output));
    }

    private static String read(Path file) throws IOException {
        return Files.exists(file) ? new String(Files.readAllBytes(file), UTF_8) : "";
    }

    private void send(String line) throws IOException {
        shell.getOutputStream().write((withFreePorts(line) + "\n").getBytes(UTF_8));
        shell.getOutputStream().flush();
    }

    private String withFreePorts(String text) {
        return PORT.matcher(text).replaceAll(port -> Integer.toString(port(Integer.parseInt(port.group()))));
    }

    @Override
    public void close() throws IOException {
        List<ProcessHandle> started = shell.descendants().toList();
        shell.destroyForcibly().onExit().join();
        started.forEach(ProcessHandle::destroyForcibly);
        // A killed process has no command, even if no parent collects it.
        await().atMost(TIMEOUT)
                .until(() -> started.stream().allMatch(it -> it.info().command().isEmpty()));
        installation.close();
    }
}
