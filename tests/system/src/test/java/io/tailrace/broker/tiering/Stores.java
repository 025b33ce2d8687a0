// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.backups.Backups;
import io.tailrace.broker.command.Commands;
import io.tailrace.support.Eventually;
import io.tailrace.support.LiveFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;

/** The steps that the tests of {@code tailrace tiering list} and {@code attach} share. */
final class Stores {

    private Stores() {}

    /** Runs {@code tailrace tiering}, and returns its output and its exit code. */
    static String tiering(BrokerFixture node, String... words) {
        return Backups.command(
                node, Stream.concat(Stream.of("tiering"), Stream.of(words)).toArray(String[]::new));
    }

    /** Returns the first status that is complete. A node that has just started must read its store first. */
    static String status(BrokerFixture node) {
        return Eventually.await()
                .pollDelay(Duration.ZERO)
                .until(() -> tiering(node, "status"), status -> !status.contains("not complete yet"));
    }

    /** Runs {@code tailrace tiering list} without a cluster. */
    static String listOffline(Map<String, String> settings, String... words) {
        List<String> all = new ArrayList<>(List.of("tiering", "list"));
        all.addAll(List.of(words));
        settings.forEach((key, value) -> all.addAll(List.of("-o", key + "=" + value)));
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(printed, true, UTF_8);
        int code = Commands.run(out, out, all.toArray(String[]::new));
        return printed.toString(UTF_8) + "exit " + code;
    }

    static String[] pairs(Map<String, String> settings) {
        return settings.entrySet().stream()
                .flatMap(it -> Stream.of(it.getKey(), it.getValue()))
                .toArray(String[]::new);
    }

    /** Waits until the store ends at this offset or later, and its description says so. Returns that end. */
    static long awaitDescribed(BrokerFixture node, TopicPartition partition, long atLeast) throws Exception {
        try (Admin admin = node.admin()) {
            Tiers.eventually(() -> {
                long start = Tiers.offset(admin, partition, OffsetSpec.earliest());
                long end = Tiers.offset(admin, partition, OffsetSpec.latestTiered()) + 1;
                assertThat(end).isGreaterThanOrEqualTo(atLeast);
                String listing = tiering(node, "list", partition.topic());
                String own = listing.lines().findFirst().orElseThrow().replaceFirst(".* ", "");
                assertThat(listing)
                        .containsPattern(own + " +" + partition.partition() + " +" + start + " +" + end + " ");
            });
            return Tiers.offset(admin, partition, OffsetSpec.latestTiered()) + 1;
        }
    }

    /** Repeats a step of a consumer in this thread, without a pause. */
    static void pollUntil(Callable<Boolean> isDone) {
        Eventually.await()
                .atMost(Tiers.TIMEOUT)
                .pollInSameThread()
                .pollInterval(Duration.ZERO)
                .until(isDone);
    }

    static List<Path> files(Path root) throws IOException {
        return LiveFiles.below(root);
    }

    static List<String> folders(Path store) throws IOException {
        try (Stream<Path> all = Files.list(store)) {
            return all.map(it -> it.getFileName().toString()).toList();
        }
    }
}
