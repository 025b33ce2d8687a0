// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.spring;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.client.Admin;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.TailraceClient;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Runs the fragments of the Spring Boot guide. Its whole files belong to a sample, which has its own tests. */
@Tag("slow")
class GuideRecipesTest extends StarterFixture {

    private static final String IMPORTS = Stream.of(
                    "static io.tailrace.client.OnFailure",
                    "static io.tailrace.client.RecordFormat",
                    "io.tailrace.client",
                    "io.tailrace.client.spring",
                    "io.vertx.core",
                    "java.net",
                    "java.time",
                    "java.util",
                    "java.util.concurrent",
                    "org.apache.kafka.clients.admin",
                    "org.apache.kafka.clients.producer",
                    "org.springframework.beans.factory.annotation",
                    "org.springframework.context.annotation")
            .map(name -> "import " + name + ".*;")
            .collect(Collectors.joining("", "import io.smallrye.mutiny.Uni;", "\n"));

    private static final String PROGRAM =
            """
            public class Guide {
                public record Order(String customer) {}
                interface OrderService { void save(Order order); }
                @Bean OrderService service(TailraceClient client) {
                    return order -> client.producer(strings(), strings()).send(new ProducerRecord<>("saved", order.customer())).await().indefinitely();
                }
                BLOCK
                BLOCK
            }
            class Login { BLOCK }
            class Billing {
                record Charge(CompletableFuture<String> toFuture) {}
                static Charge charge(String order) { return new Charge(CompletableFuture.supplyAsync(() -> "bill")); }
                @Bean Processing<String, String> bills(TailraceClient client) {
                    var bills = client.producer(strings(), strings());
                    return client.consumer(strings(), strings()).process("billing", "orders", order -> { BLOCK });
                }
            }
            """;

    @Test
    void theFragmentsRun(@TempDir Path dir) throws Exception {
        List<String> blocks = Pattern.compile("(?ms)^```java\n(?!package)(.*?)^```$")
                .matcher(Files.readString(Path.of("../../docs/guides/spring-boot.md")))
                .results()
                .map(block -> block.group(1))
                .toList();
        assertThat(blocks).hasSize(4);
        String source = blocks.stream()
                .reduce(PROGRAM, (text, block) -> text.replaceFirst("BLOCK", Matcher.quoteReplacement(block)));
        Path file = Files.writeString(dir.resolve("Guide.java"), IMPORTS + source);
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(
                                null,
                                null,
                                null,
                                "-proc:none",
                                "-cp",
                                System.getProperty("java.class.path"),
                                file.toString()))
                .isZero();

        try (URLClassLoader classes =
                new URLClassLoader(new URL[] {dir.toUri().toURL()}, getClass().getClassLoader())) {
            application
                    .withPropertyValues("tailrace.create-declared-topics=true")
                    .withClassLoader(classes)
                    .withBean(ObjectMapper.class)
                    .withUserConfiguration(classes.loadClass("Guide"), classes.loadClass("Billing"))
                    .run(context -> {
                        Admin admin = context.getBean(TailraceClient.class).admin();
                        assertThat(admin.topic("orders").await().indefinitely().partitions())
                                .hasSize(6);
                        broker.write("orders", "ada", "{\"customer\":\"ada\"}");
                        assertThat(broker.awaitRecords("saved", 1).getFirst().value())
                                .isEqualTo("ada");
                        assertThat(broker.awaitRecords("bills", 1).getFirst().value())
                                .isEqualTo("bill");
                    });
            // This context has no client, which would call the guide's login service.
            new ApplicationContextRunner()
                    .withClassLoader(classes)
                    .withPropertyValues("login.secret=secret")
                    .withUserConfiguration(classes.loadClass("Login"))
                    .run(context -> assertThat(context.getBean(ClientOptionsCustomizer.class)
                                    .customize(ClientOptions.of(broker.address()))
                                    .security()
                                    .toString())
                            .contains("OAUTHBEARER, billing"));
        }
    }
}
