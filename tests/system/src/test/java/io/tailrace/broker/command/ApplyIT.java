// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.cli.wire.Address;
import io.tailrace.cli.wire.Cluster;
import io.tailrace.cli.wire.Security;
import io.tailrace.support.Cable;
import io.tailrace.support.Eventually;
import io.tailrace.support.TestOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code tailrace apply} and {@code export}, against a node with access rules. Each test has owners of its own. */
@Timeout(600)
final class ApplyIT {

    private static final Map<String, String> SECRETS = Map.of("ONE", "secret-1", "TWO", "secret-2");
    private static final String EQUAL = "made 0 changes; the cluster equals the file";

    @TempDir
    static Path dir;

    private static final AtomicInteger CHANGES_LEFT = new AtomicInteger();

    private static Cable proxy;
    private static BrokerFixture broker;

    @BeforeAll
    static void start() throws IOException {
        proxy = new Cable();
        proxy.cutAfter(request -> ApiKeys.forId(request.getShort(0)).name().matches(".*(CREATE|ALTER|DELETE).*")
                && CHANGES_LEFT.decrementAndGet() <= 0);
        broker = BrokerFixture.start(
                dir.resolve("data"),
                "listeners",
                "PLAINTEXT://127.0.0.1:0,LOGIN://127.0.0.1:0,CUT://127.0.0.1:0",
                "listener.security.protocol.map",
                "PLAINTEXT:PLAINTEXT,LOGIN:SASL_PLAINTEXT,CUT:PLAINTEXT",
                "advertised.listeners",
                "CUT://" + proxy.address(),
                "http.authentication",
                "none",
                "authorizer.class.name",
                "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users",
                "User:ANONYMOUS");
    }

    /** The node gets this many requests that are not reads, but the last response is lost, as if the command had ended. */
    private static void cutAfter(int changes) {
        CHANGES_LEFT.set(changes);
        proxy.leadTo(broker.broker().ports().get("CUT"));
    }

    @AfterAll
    static void stop() throws IOException {
        proxy.close();
        broker.close();
    }

    private static TypedLine type(String words) {
        return TypedLine.run(
                SECRETS, ("-s " + broker.address() + " --registry " + broker.web() + " " + words).split(" +"));
    }

    private static String run(int code, String words) {
        TypedLine line = type(words);
        String printed = String.join("\n", line.lines()) + line.complaints();
        assertThat(line.code()).as(printed).isEqualTo(code);
        assertThat(printed).doesNotContain("secret-");
        return printed;
    }

    private static Path save(CharSequence file) throws IOException {
        return Files.writeString(dir.resolve("f.yaml"), file);
    }

    private static String apply(int code, CharSequence file, String options) throws IOException {
        return run(code, "apply " + save(file) + " " + options);
    }

    private static String as(String user, String variable) {
        return " -s " + broker.address("LOGIN") + " --login " + user + ":" + SECRETS.get(variable);
    }

    @Test
    void afterInterruptedRunsTheClusterEqualsTheLastFile() throws Exception {
        try (Admin admin = broker.admin()) {
            for (long seed : TestOptions.seeds(5).toArray()) {
                Random random = new Random(new SplittableRandom(seed).nextLong());
                String owner = "seed" + seed;
                RandomClusterFile other = new RandomClusterFile("other" + seed, 1, random);
                apply(0, other.text, "");
                // The consent also names the other owner's topics, so that only the ownership protects them.
                String topics = String.join(",", RandomClusterFile.names(owner)) + ","
                        + String.join(",", RandomClusterFile.names("other" + seed));
                String options = "--prune --prune-deny-rules --delete-topics " + topics + " --delete-records " + topics;
                for (int partitions = 1; partitions <= 2; partitions++) {
                    RandomClusterFile last = new RandomClusterFile(owner, partitions, random);
                    for (RandomClusterFile file : List.of(new RandomClusterFile(owner, partitions, random), last)) {
                        cutAfter(4 + random.nextInt(16));
                        TypedLine cut = type("apply " + save(file.text) + " " + options + " -s " + proxy.address());
                        assertThat(cut.code() == 0 || cut.complaints().contains(proxy.address()))
                                .as("seed %d: %s", seed, cut.complaints())
                                .isTrue();
                    }
                    apply(0, last.text, options);
                    assertEqual(owner, last, admin);
                    cutAfter(1); // any request for a change fails the run
                    assertThat(apply(0, last.text, options + " -s " + proxy.address()))
                            .isEqualTo(EQUAL);
                }
                assertEqual("other" + seed, other, admin);
            }
        }
    }

    private static void assertEqual(String owner, RandomClusterFile file, Admin admin) throws Exception {
        assertThat(RandomClusterFile.factsOf(owner, admin)).as("%s", file.text).isEqualTo(file.facts);
        file.passwords.forEach((user, variable) -> run(0, "topics --names" + as(user, variable)));
        assertThat(type("schemas --names").lines())
                .filteredOn(it -> it.startsWith(owner + "-"))
                .isEqualTo(List.copyOf(file.schemas.keySet()));
        file.schemas.forEach((subject, schema) ->
                assertThat(run(0, "schemas get " + subject)).isEqualTo(schema));
    }

    @Test
    void whatLeavesTheFileIsReportedUntilItIsPruned() throws Exception {
        String after =
                """
                owner: shop
                topics: { orders: { config: {} } }
                users:
                  shop: { password: { env: ONE }, allow: [{ operations: [write], topic: orders }] }
                """;
        apply(
                0,
                after.replace("{}", "{ retention.ms: 1h }").replace("write", "read, write")
                        + "  intern: { password: { env: TWO } }",
                "");
        assertThat(apply(0, after, ""))
                .contains("! topic orders: retention.ms", "! rule allow shop read on topic orders", "! user intern");
        assertThat(apply(3, after, "--diff --prune")).contains("- user intern", "would make 3 changes");
        Security intern = new Security(
                Map.of(
                        "security.protocol",
                        "SASL_PLAINTEXT",
                        "sasl.mechanism",
                        "SCRAM-SHA-512",
                        "sasl.jaas.config",
                        "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"intern\" password=\"secret-2\";"));
        try (Cluster open = new Cluster(Address.list(broker.address("LOGIN")), intern)) {
            open.topics(List.of());
            apply(0, after, "--prune");
            Eventually.await().untilAsserted(() -> assertThatThrownBy(() -> open.topics(List.of()))
                    .hasMessageContaining("rejected the login"));
        }
        apply(0, after, "--diff");

        run(0, "topics alter orders -c segment.ms=1h");
        run(0, "rules allow shop delete --topic orders");
        assertThat(apply(0, after, "--prune")).endsWith("made 0 changes, leaving 2 differences");
        assertThat(apply(0, after, "--prune --adopt")).endsWith("made 2 changes; the cluster equals the file");
        String more = after.replace("config: {}", "replicas: 3");
        assertThat(apply(0, more, "--keep-replicas")).contains("! topic orders: replicas is 1, not 3");
        assertThat(apply(1, more, "")).contains("3 replicas need more nodes");
    }

    @Test
    void nothingChangesWithAnErrorOrWithoutConsent() throws Exception {
        apply(0, "owner: careful\ntopics: { kept: { partitions: 2 }, short: {}, gone: {} }", "");
        String before = run(0, "export --owner careful");
        assertThat(apply(
                        2,
                        """
                owner: careful
                topics:
                  fine: {}
                  kept: { partitions: 1 }
                  short: { config: { retention.ms: 1h } }
                  wrong:
                    config:
                      retension.ms: 1h
                groups: { g: { config: { share.order: random } } }
                schemas: { s: { type: avro, schema: nonsense } }
                users: { u: { password: { existing: true } } }
                """,
                        "--prune"))
                .contains(
                        "f.yaml:4: ",
                        "f.yaml:5: ",
                        "f.yaml:8: ",
                        "f.yaml:9: ",
                        "f.yaml:10: ",
                        "f.yaml:11: ",
                        "--delete-topics gone");
        for (String cut :
                List.of("", "owner: careful", "owner: careful\ntopics:", "owner: careful\ntopics:\n  kept:")) {
            apply(2, cut, "--prune --delete-topics gone --delete-records kept,short");
        }
        assertThat(apply(2, "", "--diff --json")).doesNotContain("[]");
        assertThat(run(0, "export --owner careful")).isEqualTo(before);

        run(0, "topics delete gone");
        run(0, "topics create gone");
        apply(0, "owner: careful\ntopics: {}", "--prune --delete-topics kept,short,gone");
        assertThat(type("topics --names").lines()).contains("gone").doesNotContain("kept", "fine");
    }

    @Test
    void rulesOfObjectsProtectTheirOwners() throws Exception {
        String platform =
                """
                owner: platform
                topics: { base: {} }
                users:
                  boss: { password: { env: TWO }, allow: [{ operations: [all], cluster: true, topic: "*" }] }
                  team:
                    password: { env: ONE }
                    allow: [{ operations: [all], topic: team-* }, { operations: [describe, describe-configs], topic: base }]
                """;
        apply(0, platform, "");
        String team = as("team", "ONE");
        apply(0, "owner: team\ntopics: { team-a: {} }", team);
        String both = "owner: team\ntopics: { team-a: {}, base: {} }";
        assertThat(apply(2, both, team)).contains("belongs to the owner platform");
        assertThat(apply(1, both, "--take-over platform" + team)).contains("may not change topic base");
        assertThat(apply(1, "owner: platform\ntopics: {}", "--prune" + team)).contains("may not describe");
        assertThat(apply(2, platform.replaceFirst("  boss.*", ""), "--prune" + as("boss", "TWO")))
                .contains("runs this command");
        run(0, "rules allow team describe --cluster");
        assertThat(apply(1, platform, "--diff" + team)).contains("passwords: Cluster authorization failed");
        run(0, "rules delete team --cluster");

        assertThat(apply(0, platform, as("boss", "TWO"))).isEqualTo(EQUAL);
        assertThat(apply(0, platform.replace("ONE", "TWO"), as("boss", "TWO"))).startsWith("~ user team: new password");
        apply(0, both, "--take-over platform");
        assertThat(run(0, "export --owner team")).contains("base:");
        assertThat(apply(0, platform.replace("base: {}", ""), "--prune --delete-topics base"))
                .doesNotContain("topic base");
    }

    @Test
    void anExportRebuildsItsObjects() throws Exception {
        Files.writeString(dir.resolve("money.proto"), "syntax = \"proto3\"; message Money { int64 cents = 1; }");
        String file =
                """
                owner: all
                topics:
                  spelled: { config: { min.cleanable.dirty.ratio: .50, preallocate: True, cleanup.policy: "compact, delete" } }
                  streams: { config: { durable.streams.enable: true } }
                  later: { config: { schedule.target: spelled } }
                quotas:
                  - { ip: 192.0.2.1, limits: { connection_creation_rate: 5 } }
                  - { user: nobody, client: "*", limits: { request_percentage: 12.50 } }
                groups: { mailers: { config: { share.order: key } } }
                users: { "CN=a b": { deny: [{ operations: [alter], cluster: true, host: 192.0.2.0/24 }] } }
                schemas:
                  money: { file: money.proto, compatibility: full }
                  bill:
                    type: protobuf
                    schema: syntax = "proto3"; import "money.proto"; message Bill { Money sum = 1; }
                    references: [{ name: money.proto, subject: money }]
                """;
        assertThat(apply(2, file.replace("Money sum", "Monei sum"), "")).contains("subject bill", "Monei");
        apply(0, file, "");
        assertThat(apply(2, file.replace("Money sum", "int32 sum"), "")).contains("incompatible");
        Files.writeString(
                dir.resolve("money.proto"), "syntax = \"proto3\"; message Money { int64 cents = 1; string unit = 2; }");
        assertThat(apply(0, file, ""))
                .startsWith("~ subject money: new version\n~ subject bill: new version\nmade 2 changes;");
        String exported = run(0, "export --owner all");
        apply(0, exported, "--diff");
        assertThat(run(0, "export"))
                .contains("spelled:", "mailers:", "bill:", "CN=a b")
                .doesNotContain("_schemas");
        assertThat(run(0, "export --unowned")).doesNotContain("spelled", "mailers", "bill", "CN=a b");
        apply(0, "owner: all\ntopics: {}", "--prune --prune-deny-rules --delete-topics spelled,streams,later");
        assertThat(run(0, "export")).doesNotContain("spelled", "mailers", "bill", "192.0.2");
        apply(0, exported, "");
        assertThat(apply(0, file, "--diff --json")).isEqualTo("[]");
    }

    @Test
    void aSubjectCanReturnToAnEarlierSchema() throws Exception {
        for (String type : List.of("int", "string", "int", "string")) {
            String file =
                    "owner: undo\nschemas: { undo: { type: avro, compatibility: none, schema: '\"" + type + "\"' } }";
            assertThat(apply(0, file, "")).contains("new version");
            apply(0, file, "--diff");
        }
    }

    @Test
    void aViewIsCheckedAgainstItsSource() throws Exception {
        String source = "owner: viewer\ntopics: { rows: { partitions: 1 } }\n";
        String file = source + "views: { totals: { source: rows, columns: [id, total] } }";
        apply(0, source, "");
        byte[] row = "1={\"id\":1,\"total\":2}".getBytes(UTF_8);
        assertThat(TypedLine.run(broker.address(), row, "produce", "rows", "-K", "=")
                        .code())
                .isZero();
        assertThat(apply(2, file.replace("total]", "totl]"), "")).contains("f.yaml:3: ", "did you mean total?");
        apply(0, file.replace("]", "], config: { view.accept.incomplete: true }"), "");
        assertThat(apply(0, file, "--prune"))
                .isEqualTo("~ topic totals: remove view.accept.incomplete\nmade 1 change; the cluster equals the file");
        assertThat(apply(2, file.replace("id, ", ""), "")).contains("cannot lose id");
        assertThat(apply(2, file.replace("total]", "total, totl]"), "")).contains("did you mean total?");
        String parties = ", shared: { source: rows, by: [id, total], columns: [id, total] } }";
        file = file.replace("total] } }", "total, later] }" + parties);
        assertThat(apply(0, file, "--no-view-check"))
                .contains("view.columns id,total -> id,total,later", "view.by id,total");
        apply(0, run(0, "export --owner viewer"), "--diff");
        assertThat(apply(0, "owner: viewer\ntopics: {}", "--prune --delete-topics rows,totals,shared"))
                .containsSubsequence("- topic totals", "- topic rows")
                .containsSubsequence("- topic shared", "- topic rows");
    }

    @Test
    void theSourceOrTargetOfAnotherOwnersTopicIsNotPruned() throws Exception {
        apply(0, "owner: db\ntopics: { tickets: { partitions: 1 } }", "");
        String desk =
                """
                owner: desk
                topics: { timers: { partitions: 1, config: { schedule.target: tickets } } }
                views: { queue: { source: tickets, columns: [id] } }
                """;
        assertThat(apply(3, desk.replace("tickets", "tickts"), "--diff"))
                .contains("timers: needs topic tickts", "queue: needs topic tickts", "did you mean tickets?");
        assertThat(apply(0, desk, "--no-view-check")).doesNotContain("Warning");
        String prune = "--prune --delete-topics tickets,timers,queue";
        assertThat(apply(2, "owner: db\ntopics: {}", prune))
                .contains("is the view.source of queue", "is the schedule.target of timers");
        apply(0, "owner: desk\ntopics: {}", prune);
        assertThat(apply(0, "owner: db\ntopics: {}", prune)).startsWith("- topic tickets");
    }

    @Test
    void aLargeFileShowsItsProgress() throws Exception {
        int topics = TestOptions.size(110, 2_000);
        int users = TestOptions.size(2, 500);
        StringBuilder file = new StringBuilder("owner: large\ntopics:\n");
        IntStream.range(0, topics)
                .forEach(i -> file.append("  large-" + i + ": { partitions: 1, config: { retention.ms: 1d } }\n"));
        file.append("users:\n");
        IntStream.range(0, users)
                .forEach(i -> file.append(
                        "  large-%d: { password: { env: ONE }, allow: [{ operations: [read, write], topic: large-%d }] }\n"
                                .formatted(i, i)));
        int changes = topics + 3 * users;
        assertThat(apply(0, file, "")).contains("made 100 of " + changes + " changes", "made " + changes + " changes;");
        assertThat(apply(0, file, "")).startsWith(EQUAL);
        assertThat(type("topics --names").lines())
                .filteredOn(it -> it.startsWith("large-"))
                .hasSize(topics);
        run(0, "topics --names" + as("large-" + (users - 1), "ONE"));
    }
}
