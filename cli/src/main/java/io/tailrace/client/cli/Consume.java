// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.cli;

import io.tailrace.client.cli.text.Moment;
import io.tailrace.client.cli.wire.Cluster;
import io.tailrace.client.cli.wire.CommandException;
import io.tailrace.client.cli.words.Option;
import io.tailrace.client.cli.words.TypedCommand;
import io.tailrace.client.cli.words.Verb;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/** {@code tailrace consume}: prints records as they come. */
final class Consume {

    private static final long PAUSE_NS = 300_000_000;

    private Consume() {}

    static List<Verb> verbs() {
        return List.of(new Verb(
                "consume",
                "TOPIC",
                "Prints the records of a topic, and waits for new ones.",
                Consume::run,
                Option.of(
                                "-f --from",
                                "WHERE",
                                Moment.FORMS + ", an offset (42), or a count before the end (-100); default: earliest")
                        .elsewhere("-o --offset"),
                Option.of("-p --partition", "N", "only this partition"),
                Option.of("-K --key-separator", "TEXT", "print keys too, followed by this separator; \\t is a tab"),
                Option.of(
                        "--format",
                        "TEMPLATE",
                        "print each record like this: " + RecordTemplate.FIELDS
                                + "; -f takes a template too, as in kcat"),
                Option.flag("-d --decode", "print keys and values that name a schema as JSON"),
                Option.of("-g --group", "NAME", "read as a member of this group, from its committed offsets"),
                Option.of("-n --count", "N", "stop after this many records").elsewhere("-c --num --max-messages"),
                Option.flag("--from-beginning", "start at the first record (the default)"),
                Option.flag("-e --end", "stop at the current end of the topic"),
                Option.flag("--must-exist", "fail if the topic does not exist")));
    }

    private static int run(TypedCommand typed) {
        TypedCommand call = withTemplates(typed);
        Server server = Server.of(call);
        RecordPrinter printer = new RecordPrinter(call, new RecordDecoder(call, server));
        Map<String, String> properties = new HashMap<>(server.properties());
        String topic = call.word(0);
        try (Cluster cluster = server.cluster()) {
            if (call.has("--must-exist")) {
                Topics.known(cluster, topic);
            }
            if (!call.has("--group")) {
                read(call, cluster, printer);
                return 0;
            }
            // A member would have brokers create the topic, also one with a mistake in its name.
            if (partitions(call, cluster).isEmpty()) {
                awaitTopic(call, cluster, printer);
            }
            sayWhatGroupsDecide(call);
            cluster.mechanism().ifPresent(mechanism -> properties.put("sasl.mechanism", mechanism));
        }
        if (printer.isOpen()) {
            GroupReader.read(
                    new Server(server.brokers(), properties),
                    call.value("--group").orElseThrow(),
                    topic,
                    printer);
        }
        return 0;
    }

    /** Moves a template from {@code -f} to {@code --format}. No position contains a percent sign. */
    private static TypedCommand withTemplates(TypedCommand call) {
        Map<String, List<String>> options = new HashMap<>(call.options());
        options.remove("--from");
        for (String value : call.all("--from")) {
            options.put(value.contains("%") ? "--format" : "--from", List.of(value));
        }
        return new TypedCommand(
                call.verb(), call.words(), options, call.environment(), call.in(), call.out(), call.err());
    }

    private static void read(TypedCommand call, Cluster cluster, RecordPrinter printer) {
        String from = call.value("--from").orElse("earliest");
        boolean toEnd = call.has("--end");
        Offsets.isLatest(from); // a mistake in it is reported now, not when there is a topic
        while (printer.isOpen()) {
            if (partitions(call, cluster).isEmpty()) {
                if (toEnd) {
                    call.err()
                            .println("tailrace: "
                                    + Topics.missing(cluster, call.word(0)).getMessage());
                    return;
                }
                awaitTopic(call, cluster, printer);
                // All that is in a new topic is new.
                from = Offsets.isNumber(from) ? from : "earliest";
            }
            print(call, new TopicReader(cluster, () -> partitions(call, cluster), from, toEnd), printer);
            if (toEnd) {
                return;
            }
        }
    }

    /** Those to read; none if there is no such topic. */
    private static List<TopicPartition> partitions(TypedCommand call, Cluster cluster) {
        String topic = call.word(0);
        return Topics.exists(cluster, topic)
                ? GroupChanges.partitions(
                        cluster,
                        List.of(call.value("--partition")
                                .map(number -> topic + ":" + number)
                                .orElse(topic)))
                : List.of();
    }

    /** Returns when there is the topic, or when no record is wanted any more. */
    private static void awaitTopic(TypedCommand call, Cluster cluster, RecordPrinter printer) {
        String topic = call.word(0);
        String similar = Topics.similar(cluster, topic);
        call.err()
                .println("tailrace: there is no topic " + topic + " yet" + (similar.isEmpty() ? "." : similar)
                        + " Waiting until it is created.");
        Outage outage = new Outage();
        outage.answered();
        boolean isThere = false;
        while (!isThere && printer.isOpen()) {
            LockSupport.parkNanos(PAUSE_NS);
            printer.flush();
            try {
                isThere = Topics.exists(cluster, topic);
                outage.answered();
            } catch (CommandException trouble) {
                outage.pause(trouble);
            }
        }
    }

    private static void sayWhatGroupsDecide(TypedCommand call) {
        List<String> unused =
                Stream.of("--from", "--partition", "--end").filter(call::has).toList();
        if (!unused.isEmpty()) {
            call.err()
                    .println("A group goes on where it stopped, with those that come: " + String.join(", ", unused)
                            + " is not used. tailrace groups reset has it go on elsewhere.");
        }
    }

    private static void print(TypedCommand call, TopicReader reader, RecordPrinter printer) {
        String reported = "";
        while (printer.isOpen()) {
            List<ConsumerRecord<byte[], byte[]>> portion = reader.read();
            if (portion == null) {
                return;
            }
            for (Iterator<ConsumerRecord<byte[], byte[]>> each = portion.iterator();
                    each.hasNext() && printer.isOpen(); ) {
                printer.print(each.next());
            }
            printer.flush();
            String withoutLeader = reader.withoutLeader();
            if (!withoutLeader.equals(reported) && !withoutLeader.isEmpty()) {
                call.err().println(withoutLeader + "; their records follow when a node can lead them");
            }
            reported = withoutLeader;
        }
    }
}
