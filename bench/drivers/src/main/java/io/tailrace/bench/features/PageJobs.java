// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.features;

import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The jobs of {@code client.js}, as the measured node serves it. Each runs a function of {@code page.mjs} in Node.js. */
final class PageJobs {

    private static final String TITLE = "client.js";

    static final Job PUBLISH = Job.of(TITLE, trial -> {
        String topic = trial.newTopic(Map.of());
        run(trial, "publish", topic, 0);
        trial.expectInputIn(topic);
    });

    static final Job REPLAY = Job.of("a replay to client.js", trial -> run(trial, "replay", trial.source()));

    static final Job SHARE = Job.of(TITLE, trial -> run(trial, "share", trial.source()));

    static final Job TABLE = Job.of(TITLE, trial -> run(trial, "table", trial.unreadTopic(Trial.COMPACTED)));

    static final Job FILTERED_TABLE = Job.of(TITLE, trial -> {
        trial.shell().set("OPTIONS", "{\"filter\":" + HttpJobs.RARE_FILTER + "}");
        run(trial, "table", trial.unreadTopic(Trial.COMPACTED), HttpJobs.rareChecksum(trial));
    });

    static final Job GET = Job.of(TITLE, trial -> {
        List<Input.Row> rows = trial.input().sample(trial.repeats(HttpJobs.GETS));
        trial.http().get(HttpJobs.path(trial.source(), "value?key=0"));
        trial.shell().set("KEYS", rows.stream().map(Input.Row::id).toList());
        run(trial, "get", trial.source(), Input.checksum(rows));
    });

    static final Job REQUEST = Job.of(TITLE, trial -> {
        trial.shell().set("IN_FLIGHT", KafkaJobs.REQUESTS_IN_FLIGHT);
        run(trial, "request", JavaJobs.startService(trial));
    });

    static final Job PRESENCE = Job.of(TITLE, trial -> run(trial, "presence", trial.newTopic(Map.of())));

    static final Job ANNOUNCE =
            Job.of("the pages meet by records", trial -> run(trial, "announce", trial.newTopic(Map.of())));

    private PageJobs() {}

    private static void run(Trial trial, String function, String topic) throws Exception {
        run(trial, function, topic, trial.input().checksum());
    }

    static void run(Trial trial, String function, String topic, long expected) throws Exception {
        Path folder = trial.site().folder();
        String script = trial.site().once("page.mjs", () -> {
            Files.writeString(folder.resolve("client.mjs"), trial.http().get("/client.js"));
            try (InputStream page = Objects.requireNonNull(PageJobs.class.getResourceAsStream("page.mjs"))) {
                Files.copy(page, folder.resolve("page.mjs"), StandardCopyOption.REPLACE_EXISTING);
            }
            return "page.mjs";
        });
        trial.shell().set("TOPIC", topic).set("FILE", trial.input().keyed());
        trial.timedScript(expected, "node " + script + " " + function);
    }
}
