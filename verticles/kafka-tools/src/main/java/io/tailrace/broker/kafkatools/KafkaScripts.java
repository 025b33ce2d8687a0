// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.kafkatools;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.apache.kafka.common.Uuid;

/**
 * Implements {@code kafka-topics.sh} and Kafka's other scripts. Each script passes its name and arguments to this
 * class, so it behaves the same on every system.
 */
public final class KafkaScripts {

    /** The logging settings for the tools. The broker uses Logback instead. */
    private static final Map<String, String> LOGGING = Map.of(
            "log4j2.loggerContextFactory",
            "org.apache.logging.log4j.simple.SimpleLoggerContextFactory",
            "org.slf4j.simpleLogger.showThreadName",
            "false",
            // This tool prints its error, and would also log it with a stack trace.
            "org.slf4j.simpleLogger.log.org.apache.kafka.tools.TopicCommand",
            "off");

    private static final boolean IS_UNIX = File.separatorChar == '/';

    private KafkaScripts() {}

    /**
     * Rewrites {@code kafka-server-start FILE} and {@code start FILE} to {@code start --config FILE}. Other commands
     * stay unchanged.
     */
    public static String[] translate(String[] words) {
        if (words.length < 2 || words[1].startsWith("-")) {
            return words;
        }
        // A key=value argument is not a file.
        if (!words[0].equals(KafkaTool.SERVER_START) && !(words[0].equals("start") && !words[1].contains("="))) {
            return words;
        }
        List<String> start = new ArrayList<>(List.of("start", "--config"));
        start.addAll(Arrays.asList(words).subList(1, words.length));
        return start.toArray(String[]::new);
    }

    /** Returns true if the first word names one of Kafka's scripts. */
    public static boolean isScript(String[] words) {
        return words.length > 0 && KafkaTool.named(words[0]).isPresent();
    }

    /**
     * Runs the script that the first word names, if it names one.
     *
     * @return the exit code; empty if it names none. A tool's threads may keep running after this returned 0.
     */
    public static OptionalInt run(String[] words) {
        Optional<KafkaTool> tool = words.length == 0 ? Optional.empty() : KafkaTool.named(words[0]);
        if (tool.isEmpty()) {
            return OptionalInt.empty();
        }
        Path home = RunningBrokers.home();
        try {
            return OptionalInt.of(run(tool.get(), Arrays.asList(words).subList(1, words.length), home));
        } catch (UsageException refused) {
            System.err.println("tailrace: " + refused.getMessage());
        } catch (IOException | ReflectiveOperationException failed) {
            System.err.println("tailrace: " + words[0] + " cannot be run: " + failed);
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
        }
        return OptionalInt.of(1);
    }

    private static int run(KafkaTool tool, List<String> words, Path home)
            throws IOException, InterruptedException, ReflectiveOperationException {
        if (tool.name().startsWith("zookeeper-")) {
            return say("There is no ZooKeeper to start, stop or ask: brokers keep their metadata themselves.");
        }
        return switch (tool.name()) {
            case KafkaTool.SERVER_START ->
                throw new UsageException("usage: " + tool.name() + " server.properties [--override key=value] …");
            case KafkaTool.SERVER_STOP -> RunningBrokers.stop(home);
            case KafkaTool.STORAGE -> storage(tool, words, home);
            case KafkaTool.RUN_CLASS -> {
                if (words.isEmpty()) {
                    throw new UsageException("usage: " + tool.name() + " CLASS [word] …");
                }
                yield runMain(KafkaTool.ofClass(words.getFirst()), words.subList(1, words.size()), home);
            }
            default -> runMain(tool, words, home);
        };
    }

    private static int storage(KafkaTool tool, List<String> words, Path home)
            throws IOException, InterruptedException, ReflectiveOperationException {
        String command = words.isEmpty() ? "" : words.getFirst();
        if (command.equals("random-uuid")) {
            System.out.println(Uuid.randomUuid());
            return 0;
        }
        if (!command.equals("format")) {
            return runMain(tool, words, home);
        }
        if (words.stream().anyMatch(word -> word.startsWith("--add-scram") || word.equals("-S"))) {
            throw new UsageException(
                    "create users while the broker runs: kafka-configs --bootstrap-server localhost:9092 --alter"
                            + " --add-config 'SCRAM-SHA-256=[password=…]' --entity-type users --entity-name NAME");
        }
        return say("There is nothing to format: a broker prepares its directories when it starts.");
    }

    private static int say(String text) {
        System.err.println(text);
        return 0;
    }

    private static int runMain(KafkaTool tool, List<String> words, Path home)
            throws IOException, InterruptedException, ReflectiveOperationException {
        Optional<String> instead = ToolWords.withoutZooKeeper(words);
        if (instead.isPresent()) {
            throw new UsageException("there is no ZooKeeper; brokers answer themselves. Type:\n  " + script(tool.name())
                    + " " + instead.get());
        }
        LOGGING.forEach(KafkaScripts::setIfAbsent);
        setIfAbsent("org.slf4j.simpleLogger.defaultLogLevel", tool.name().startsWith("connect-") ? "info" : "warn");
        List<String> today = ToolWords.today(tool.name(), words, home);
        SilentServers.hint(today).ifPresent(hint -> {
            System.err.println("tailrace: " + hint);
            setIfAbsent("org.slf4j.simpleLogger.log.org.apache.kafka.clients.NetworkClient", "error");
        });
        ClassLoader loader = new ToolJars(home).loader(tool.jars());
        Thread.currentThread().setContextClassLoader(loader);
        Class<?> main;
        try {
            main = Class.forName(tool.main(), true, loader);
        } catch (ClassNotFoundException missing) {
            throw new UsageException("there is no class " + tool.main() + "; CLASSPATH may name further jars");
        }
        List<List<String>> runs = tool.name().equals(KafkaTool.DUMP_LOG) ? DumpedLogs.runs(today) : List.of(today);
        try {
            for (List<String> run : runs) {
                main.getMethod("main", String[].class).invoke(null, (Object) run.toArray(String[]::new));
            }
        } catch (InvocationTargetException thrown) {
            Thread thread = Thread.currentThread();
            thread.getThreadGroup().uncaughtException(thread, thrown.getCause());
            return 1;
        }
        return 0;
    }

    /** Returns the platform's relative path of a script. */
    static String script(String name) {
        if (IS_UNIX) {
            return "bin/" + name + (name.equals("tailrace") ? "" : ".sh");
        }
        return "bin\\windows\\" + name + ".bat";
    }

    private static void setIfAbsent(String property, String value) {
        if (System.getProperty(property) == null) {
            System.setProperty(property, value);
        }
    }
}
