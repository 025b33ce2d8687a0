// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.tests;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.Command;
import io.tailrace.support.Eventually;
import io.tailrace.testing.InMemoryBroker;
import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A statement that outlasts its call's timeout breaks neither the order of its key nor {@code inParallel}. */
@Tag("cluster")
class PostgresIT {

    @TempDir
    static Path dir;

    private static Postgres server;
    private static String classPath;

    @BeforeAll
    static void start() throws Exception {
        server = new Postgres(dir);

        // The tests' logging needs classes for Java 21.
        classPath = Stream.concat(
                        Stream.of(dir.toString()),
                        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                                .filter(entry -> !entry.contains("logback")))
                .collect(Collectors.joining(File.pathSeparator));
        String source = "src/test/java/" + PostgresService.class.getName().replace('.', '/') + ".java";
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(
                                null,
                                null,
                                null,
                                "--release",
                                "17",
                                "-proc:none",
                                "-cp",
                                classPath,
                                "-d",
                                dir.toString(),
                                source))
                .isZero();
    }

    @AfterAll
    static void stop() throws Exception {
        if (server != null) {
            server.stop();
        }
    }

    private static void check(String java, String... moreOutcomes) throws Exception {
        List<String> expected = new ArrayList<>(List.of(
                "records: 1 shipped, 1 waited",
                "transactions: 1 shipped, 1 waited",
                "records_limit: 8 shipped, 4 waited",
                "transactions_limit: 8 shipped, 4 waited",
                "cancel: 1 shipped, 0 waited"));
        expected.addAll(List.of(moreOutcomes));
        try (InMemoryBroker broker = InMemoryBroker.start()) {
            List<String> words = new ArrayList<>(List.of(
                    java,
                    "-XX:TieredStopAtLevel=1",
                    "-cp",
                    classPath,
                    PostgresService.class.getName(),
                    broker.address(),
                    server.url));
            expected.forEach(line -> words.add(line.substring(0, line.indexOf(':'))));
            assertThat(Command.of(words).timeout(Eventually.TIMEOUT).run().assertSuccess())
                    .contains(expected);
        }
    }

    @Test
    void onJava17() throws Exception {
        check(Postgres.find("/usr/lib/jvm", "-17", "bin/java")
                .resolve("bin/java")
                .toString());
    }

    /** Virtual threads show that the program would see a late write. */
    @Test
    void onTheJavaOfTheBuild() throws Exception {
        check(Command.jdkTool("java"), "virtual: 0 shipped");
    }
}
