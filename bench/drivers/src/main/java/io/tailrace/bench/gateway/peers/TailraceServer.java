// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway.peers;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.bench.Clients;
import io.tailrace.bench.Target;
import io.tailrace.bench.local.TailraceNode;
import io.tailrace.bench.servers.LocalServer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.Base64;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/** A Tailrace node or cluster with logins and access rules, as in the chat tutorial. One topic has all messages. */
final class TailraceServer implements PushServer {

    private static final String BACKEND = "backend";
    private static final int KEYED_PARTITIONS = 6;
    private static final int CREDIT_RECORDS = 1000;
    private static final int CREDIT_BYTES_PER_RECORD = 1024;
    private static final String TOKEN = "\"token\":\"";
    private static final String PARTITION = "\"partition\":";

    private final Use use;
    private final boolean hasKeyPartitions;
    private final int partitions;
    private final HttpBackend backend;
    private final ClientSocket.Endpoint endpoint;
    private final String topic;
    private final JsonObject signing;

    static Contender contender(TailraceNode build, Map<String, String> settings)
            throws IOException, InterruptedException {
        return new Contender(
                build.defaultName(),
                build.description() + ". Messages are in a log on disk"
                        + (build.isUnsynced() ? "" : ", and by default synced before their delivery")
                        + ". Every client can resume, also after a restart",
                build.isUnsynced(),
                (process, use) -> new TailraceServer(process, use, build, settings, false));
    }

    /** Returns this build with clients that follow only the partition of their key. */
    static Contender withKeyPartitions(Map<String, String> settings) {
        return new Contender(
                "Tailrace with keyPartitions",
                "",
                true,
                (process, use) -> new TailraceServer(process, use, TailraceNode.ours(), settings, true));
    }

    private TailraceServer(
            LocalServer process, Use use, TailraceNode build, Map<String, String> settings, boolean hasKeyPartitions)
            throws Exception {
        this.use = use;
        this.hasKeyPartitions = hasKeyPartitions;
        partitions = use == Use.BROADCAST ? 1 : KEYED_PARTITIONS;
        String password = UUID.randomUUID().toString();
        String login = Base64.getEncoder().encodeToString((BACKEND + ":" + password).getBytes(UTF_8));
        backend = HttpBackend.of(process, "Authorization", "Basic " + login);
        endpoint = ClientSocket.Endpoint.of(process, "/v1/socket", "Sec-WebSocket-Protocol: tailrace.v1.json");

        Map<String, String> all = new HashMap<>(settings);
        all.put("http.authentication", "basic");
        all.put("cluster.secret", UUID.randomUUID().toString());
        all.put("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
        all.put("super.users", "User:ANONYMOUS");
        Target node = process.start(build, all);
        for (int port : process.httpPorts()) {
            process.await(() -> backend.at(port).get("/readyz"));
        }
        createBackendUser(node, password);
        topic = Clients.createTopic(node, partitions, node.nodes(), Map.of());
        signing = new JsonObject(process.await(() -> backend.post("/v1/tokens/key", "{}")));
    }

    private static void createBackendUser(Target node, String password) throws Exception {
        try (Admin admin = Clients.admin(node)) {
            ScramCredentialInfo scram = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 8192);
            admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(BACKEND, scram, password)))
                    .all()
                    .get();
            admin.createAcls(List.of(new AclBinding(
                            new ResourcePattern(ResourceType.TOPIC, "*", PatternType.LITERAL),
                            new AccessControlEntry("User:" + BACKEND, "*", AclOperation.ALL, AclPermissionType.ALLOW))))
                    .all()
                    .get();
        }
    }

    @Override
    public ClientSocket.Endpoint endpoint() {
        return endpoint;
    }

    @Override
    public void publish(List<Message> batch) throws IOException {
        StringJoiner records = new StringJoiner(",", "[", "]");
        batch.forEach(it -> records.add("{\"key\":\"" + Subscriber.user(it.key()) + "\",\"value\":" + it.json() + "}"));
        backend.post("/v1/topics/" + topic + "/records", records.toString());
    }

    @Override
    public Protocol protocol(Subscriber subscriber) {
        return new GatewayProtocol(subscriber);
    }

    /** Speaks {@code tailrace.v1.json}. Like {@code client.js}, it grants credit for half a window at a time. */
    private final class GatewayProtocol implements Protocol {

        private final Subscriber subscriber;
        private final String hello;
        private final Map<Integer, String> positions = new TreeMap<>();
        private final BitSet livePartitions = new BitSet();
        private int usedCredit;

        /** True once a welcome has named the feature. The first subscription does not wait for that. */
        private boolean isCompact;

        GatewayProtocol(Subscriber subscriber) {
            this.subscriber = subscriber;
            String user = Subscriber.user(subscriber.id());
            JsonObject grant = JsonObject.of(
                    "topic", topic, "access", "read", "keys", JsonArray.of(use == Use.BROADCAST ? "*" : user));
            JsonObject claims =
                    JsonObject.of("iss", signing.getString("issuer"), "sub", user, "grants", JsonArray.of(grant));
            String token = Jwt.hs256(claims, signing.getString("key"));
            hello = JsonObject.of("type", "hello", "session", "%016x".formatted(subscriber.id()), "token", token)
                    .encode();
        }

        @Override
        public void onOpen() {
            livePartitions.clear();
            usedCredit = 0;
            String fields = "\"topic\":\"" + topic + "\",\"credit\":{" + credit(CREDIT_RECORDS) + "}";
            if (use != Use.BROADCAST) {
                fields += ",\"filter\":{\"key\":\"" + Subscriber.user(subscriber.key()) + "\"}";
            }
            if (hasKeyPartitions) {
                fields += ",\"keyPartitions\":" + partitions;
            }
            if (isCompact) {
                fields += ",\"compact\":true";
            }
            if (!positions.isEmpty()) {
                fields += ",\"from\":{\"tokens\":[\"" + String.join("\",\"", positions.values()) + "\"]}";
            }
            subscriber.send(hello);
            subscriber.send("{\"type\":\"sub\",\"id\":1," + fields + "}");
        }

        @Override
        public void onMessage(String frame) {
            switch (Fields.string(frame, "\"type\":\"", 0)) {
                case "data" -> onData(frame);
                case "subbed", "position" -> keepPositions(frame);
                case "welcome" -> isCompact = frame.contains("\"compact\"");
                case "live" -> onLive(frame);
                case "state" -> onState(frame);
                case "err", "gap" -> subscriber.onFailure(frame);
                default -> {}
            }
        }

        private void onData(String frame) {
            usedCredit += subscriber.receive(frame);
            positions.put(Fields.number(frame, PARTITION), Fields.string(frame, TOKEN, frame.lastIndexOf(']')));
            if (usedCredit >= CREDIT_RECORDS / 2) {
                subscriber.send("{\"type\":\"credit\",\"id\":1," + credit(usedCredit) + "}");
                usedCredit = 0;
            }
        }

        private void keepPositions(String frame) {
            if (frame.contains("\"positions\":{}") && frame.contains(TOKEN)) {
                positions.clear();
                positions.put(-1, Fields.string(frame, TOKEN, 0)); // comes first, because later tokens override it
                return;
            }
            for (int partition = 0; partition < partitions; partition++) {
                int at = frame.indexOf("\"" + partition + "\":{");
                if (at >= 0) {
                    positions.put(partition, Fields.string(frame, TOKEN, at));
                }
            }
        }

        private void onLive(String frame) {
            for (String partition :
                    frame.substring(frame.indexOf('[') + 1, frame.indexOf(']')).split(",", -1)) {
                setLive(Integer.parseInt(partition), true);
            }
        }

        private void onState(String frame) {
            setLive(Fields.number(frame, PARTITION), frame.contains("\"live\""));
        }

        /** The subscription counts only when the node has read all its partitions to their ends. */
        private void setLive(int partition, boolean isLive) {
            livePartitions.set(partition, isLive);
            if (livePartitions.cardinality() == (hasKeyPartitions ? 1 : partitions)) {
                subscriber.onSubscribed();
            }
        }

        @Override
        public void refreshPosition() {
            subscriber.send("{\"type\":\"ping\"}");
        }
    }

    private static String credit(int records) {
        return "\"records\":" + records + ",\"bytes\":" + records * CREDIT_BYTES_PER_RECORD;
    }
}
