// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.reactor;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.TreeSet;
import java.util.stream.IntStream;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Programs that were written for Reactor Kafka 1.3.25 compile with other imports. */
@Tag("slow")
class ReactorKafkaProgramsTest {

    /** Each compiles by itself, with the imports and names of {@code reactor-kafka-program.txt}. */
    private static final List<String> LINES = List.of(
            "KafkaReceiver.create(receiverOptions.subscription(List.of(\"orders\"))).receive().subscribe();",
            "receiverOptions.subscription(Pattern.compile(\"orders-.*\")).withValueDeserializer(new StringDeserializer());",
            "receiverOptions.assignment(List.of(new TopicPartition(\"orders\", 0)));",
            "receiverOptions.addAssignListener(some -> some.forEach(ReceiverPartition::seekToBeginning));",
            "receiverOptions.addRevokeListener(some -> some.forEach(one -> System.out.println(one.topicPartition())));",
            "receiverOptions.commitInterval(Duration.ZERO).commitBatchSize(10);",
            "receiverOptions.maxDeferredCommits(100);",
            "receiverOptions.pollTimeout(Duration.ofMillis(10)).closeTimeout(Duration.ofSeconds(1));",
            "receiverOptions.schedulerSupplier(Schedulers::immediate);",
            "String group = receiverOptions.groupId();",
            "Object reset = receiverOptions.consumerProperty(\"auto.offset.reset\");",
            "receiver.receive().concatMap(one -> one.receiverOffset().commit()).subscribe();",
            "receiver.receive(16).doOnNext(one -> one.receiverOffset().acknowledge()).subscribe();",
            "receiver.receiveAutoAck(16).concatMap(some -> some).map(ConsumerRecord::value).subscribe();",
            "receiver.receiveBatch().concatMap(some -> some).subscribe();",
            "receiver.receiveAtmostOnce().subscribe(one -> System.out.println(one.value()));",
            "receiver.receiveExactlyOnce(sender.transactionManager())"
                    + ".concatMap(some -> some.then(sender.transactionManager().<Void>commit())).subscribe();",
            "Mono<List<PartitionInfo>> partitions = receiver.doOnConsumer(it -> it.partitionsFor(\"orders\"));",
            "ReceiverRecord<String, String> stub = new ReceiverRecord<>(record, offset);",
            "KafkaSender.create(senderOptions.maxInFlight(16).stopOnError(false)).close();",
            "senderOptions.scheduler(Schedulers.parallel());",
            "senderOptions.producerListener(new SenderOptions.ProducerListener() {});",
            "sender.createOutbound().send(Mono.just(order)).then().subscribe();",
            "sender.send(Mono.just(SenderRecord.create(order, 7))).map(SenderResult::correlationMetadata).subscribe();",
            "sender.transactionManager().sendOffsets(Map.of(new TopicPartition(\"orders\", 0), new OffsetAndMetadata(1)),"
                    + " \"billing\").subscribe();",
            "sender.doOnProducer(it -> it.partitionsFor(\"orders\")).subscribe();");

    @TempDir
    Path classes;

    @Test
    void typicalLinesCompile() throws IOException {
        String program;
        try (InputStream text = ReactorKafkaProgramsTest.class.getResourceAsStream("/reactor-kafka-program.txt")) {
            program = new String(text.readAllBytes(), UTF_8);
        }
        assertThat(refused(program)).as("lines that Reactor Kafka refuses").isEmpty();
        assertThat(refused(program.replaceAll("reactor[.]kafka[.](receiver|sender)", "io.tailrace.client.reactor")))
                .isEmpty();
    }

    /** Each line that does not compile, and why. */
    private TreeSet<String> refused(String program) {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        DiagnosticCollector<JavaFileObject> found = new DiagnosticCollector<>();
        List<JavaFileObject> programs = IntStream.range(0, LINES.size())
                .<JavaFileObject>mapToObj(i -> source(i, program.formatted(i, LINES.get(i))))
                .toList();
        List<String> options =
                List.of("-proc:none", "-d", classes.toString(), "-classpath", System.getProperty("java.class.path"));
        compiler.getTask(null, null, found, options, null, programs).call();
        TreeSet<String> refused = new TreeSet<>();
        found.getDiagnostics().stream()
                .filter(one -> one.getKind() == javax.tools.Diagnostic.Kind.ERROR)
                .forEach(one -> refused.add(one.getSource() + ": " + one.getMessage(Locale.ROOT)));
        return refused;
    }

    private static JavaFileObject source(int number, String text) {
        return new SimpleJavaFileObject(URI.create("string:///Line" + number + ".java"), JavaFileObject.Kind.SOURCE) {

            @Override
            public CharSequence getCharContent(boolean ignoreErrors) {
                return text;
            }

            @Override
            public String toString() {
                return LINES.get(number);
            }
        };
    }

    @Test
    void frameworksCanMakeProxies() {
        assertThat(List.of(KafkaReceiver.class, KafkaSender.class, TransactionManager.class))
                .allMatch(Class::isInterface);
    }
}
