// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.cli;

import io.tailrace.client.cli.text.Json;
import io.tailrace.client.cli.text.Moment;
import io.tailrace.client.cli.wire.Cluster;
import io.tailrace.client.cli.wire.CommandException;
import io.tailrace.client.cli.wire.Retry;
import io.tailrace.client.cli.words.Option;
import io.tailrace.client.cli.words.TypedCommand;
import io.tailrace.client.cli.words.Verb;
import io.tailrace.protocol.BackupProtocol;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** {@code tailrace backup status} and {@code tailrace restore topic}. The restore of a whole cluster is a command of the nodes. */
final class BackupVerbs {

    private static final long LOOK_NS = 250_000_000;

    private BackupVerbs() {}

    static List<Verb> backup() {
        String about =
                "Shows the age of the backup's newest point. The exit code is 1 if it is old, or if there is none.";
        return List.of(
                new Verb("backup", "", about, BackupVerbs::status),
                new Verb("backup status", "", about, BackupVerbs::status));
    }

    static List<Verb> restore() {
        return List.of(new Verb(
                "restore topic",
                "TOPIC",
                "Restores one topic into the running cluster, with its offsets, settings and the positions of its groups."
                        + " Without --at, a deleted topic returns as of the last point before its deletion.",
                BackupVerbs::restoreTopic,
                Option.of("--as", "NAME", "the name of the new topic, if the old one is taken"),
                Option.of("--at", "TIME", "the last point at or before this time: 10m, 18:00, 2026-12-24T18:00:00Z"),
                Option.of("--backup", "NAME", "the backup of another cluster in the same place"),
                Option.of("-r --replicas", "N", "replicas of each partition (as before, as far as there are nodes)"),
                Option.flag("--dry-run", "show what would be restored")));
    }

    private static int status(TypedCommand call) {
        Map<String, String> rows;
        try (Cluster cluster = Server.cluster(call)) {
            rows = rows(cluster);
        }
        if (rows.isEmpty()) {
            throw new CommandException("this cluster has no backup; set backup.to and backup.secret on all nodes");
        }
        Optional<Long> ageMs = number(rows, BackupProtocol.AGE_MS);
        Optional<String> point = number(rows, BackupProtocol.POINT_MS)
                .map(it -> Instant.ofEpochMilli(it).toString());
        Map<String, Object> shown = new LinkedHashMap<>();
        shown.put("place", rows.get(BackupProtocol.PLACE));
        shown.put("backup", rows.get(BackupProtocol.BACKUP));
        shown.put("point", point.orElse(null));
        shown.put("ageSeconds", ageMs.map(it -> it / 1_000).orElse(null));
        shown.put("bytes", number(rows, BackupProtocol.BYTES).orElse(0L));
        shown.put("problem", rows.get(BackupProtocol.PROBLEM));
        List<String> restoring = rows.keySet().stream()
                .filter(row -> row.startsWith(BackupProtocol.RESTORING))
                .map(row -> row.substring(BackupProtocol.RESTORING.length()))
                .toList();
        shown.put("restoring", restoring);
        if (call.has("--json")) {
            call.out().println(Json.text(shown));
        } else {
            call.out().println("Backup " + shown.get("backup") + " in " + shown.get("place"));
            call.out()
                    .println(point.map(it -> "Newest point: " + it + ", " + shown.get("ageSeconds") + " s ago, "
                                    + shown.get("bytes") + " bytes of records")
                            .orElse("There is no point yet"));
            Optional.ofNullable(rows.get(BackupProtocol.PROBLEM))
                    .ifPresent(it -> call.out().println("Problem: " + it));
            restoring.forEach(topic -> call.out().println("Restoring the topic " + topic));
        }
        return rows.containsKey(BackupProtocol.PROBLEM) ? 1 : 0;
    }

    private static Optional<Long> number(Map<String, String> rows, String row) {
        return Optional.ofNullable(rows.get(row)).map(Long::valueOf);
    }

    private static Map<String, String> rows(Cluster cluster) {
        DescribeConfigsRequestData request = new DescribeConfigsRequestData()
                .setResources(List.of(new DescribeConfigsResource()
                        .setResourceType(BackupProtocol.RESOURCE_TYPE)
                        .setResourceName("")));
        var result = Retry.with(() -> cluster.any(request, new DescribeConfigsResponseData()))
                .results()
                .getFirst();
        check(result.errorCode(), result.errorMessage());
        Map<String, String> rows = new TreeMap<>();
        result.configs().forEach(row -> rows.put(row.name(), row.value()));
        return rows;
    }

    private static int restoreTopic(TypedCommand call) {
        AlterConfigsResource topic = new AlterConfigsResource()
                .setResourceType(BackupProtocol.RESOURCE_TYPE)
                .setResourceName(call.word(0));
        BiConsumer<String, Object> argument = (name, value) ->
                topic.configs().add(new AlterableConfig().setName(name).setValue(value.toString()));
        call.value("--as").ifPresent(it -> argument.accept(BackupProtocol.AS, it));
        call.value("--backup").ifPresent(it -> argument.accept(BackupProtocol.BACKUP, it));
        call.number("--replicas").ifPresent(it -> argument.accept(BackupProtocol.REPLICAS, it));
        call.value("--at")
                .map(Moment::parse)
                .ifPresent(it ->
                        argument.accept(BackupProtocol.AT_MS, it == Moment.LATEST ? Long.MAX_VALUE : Math.max(0, it)));
        var request = new IncrementalAlterConfigsRequestData().setValidateOnly(call.has("--dry-run"));
        request.resources().add(topic);
        try (Cluster cluster = Server.cluster(call)) {
            var response = cluster.any(request, new IncrementalAlterConfigsResponseData())
                    .responses()
                    .getFirst();
            check(response.errorCode(), response.errorMessage());
            if (call.has("--dry-run")) {
                return CommandOutput.say(call, response.errorMessage());
            }
            call.err().println(response.errorMessage());
            String name = call.value("--as").orElse(call.word(0));
            awaitRecords(call, cluster, name);
            return CommandOutput.say(call, "Restored " + name + ".");
        }
    }

    /** The cluster goes on by itself if this command is ended. */
    private static void awaitRecords(TypedCommand call, Cluster cluster, String topic) {
        String shown = "";
        String problem;
        while ((problem = rows(cluster).get(BackupProtocol.RESTORING + topic)) != null) {
            if (!problem.isEmpty() && !problem.equals(shown)) {
                call.err().println("Retrying: " + problem + ". To give up, delete the topic.");
                shown = problem;
            }
            LockSupport.parkNanos(LOOK_NS);
        }
        cluster.topics(List.of(topic))
                .topics()
                .forEach(it -> CommandException.check("topic " + topic, it.errorCode(), null));
    }

    private static void check(short code, @Nullable String message) {
        if (code == Errors.INVALID_REQUEST.code() && message != null) {
            throw new CommandException(
                    message.contains("resource type") ? "this cluster is not of a release with backups" : message);
        }
        CommandException.check("backup", code, message);
    }
}
