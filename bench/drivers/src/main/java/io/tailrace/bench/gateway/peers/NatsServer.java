// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway.peers;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.tailrace.bench.Programs;
import io.tailrace.bench.servers.LocalServer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.util.List;

/**
 * NATS with one JetStream stream in files. Each key is a subject. Clients get the cheapest subscription that serves the
 * workload: a plain one, to which the stream republishes, or a push consumer if they must resume.
 */
final class NatsServer implements PushServer {

    private static final String CONFIG =
            """
            listen: %1$s:%2$d
            websocket { listen: %1$s:%3$d, %9$s }
            jetstream { store_dir: data }
            operator: "%4$s"
            system_account: %5$s
            resolver: MEMORY
            resolver_preload { %5$s: "%6$s", %7$s: "%8$s" }
            """;

    private static final String CRLF = "\r\n";
    private static final String CREATE_CONSUMER = "$JS.API.CONSUMER.CREATE.bench.";
    private static final int TIMEOUT_MS = 60_000;

    /** The consumers of lost connections expire soon, so that their removal does not count for the next storm. */
    private static final long CONSUMER_EXPIRY_NS = 500_000_000;

    private final boolean hasConsumers;
    private final NatsKey account = NatsKey.generate('A');
    private final ClientSocket.Endpoint endpoint;
    private final Socket backend;
    private final BufferedReader replies;

    /** Returns the side of the comparison that runs this executable file. */
    static Contender contender(String program) throws IOException, InterruptedException {
        return new Contender(
                "NATS",
                Programs.run(program, "--version") + ". Messages are in a JetStream file, which is synced every two"
                        + " minutes. Clients cannot resume, except in the storm, where each has a consumer",
                false,
                (process, use) -> new NatsServer(process, use, program));
    }

    private NatsServer(LocalServer process, Use use, String program) throws Exception {
        hasConsumers = use == Use.RESUMING;
        endpoint = ClientSocket.Endpoint.of(process, "/");
        NatsKey operator = NatsKey.generate('O');
        String system = NatsKey.generate('A').id();
        JsonObject limits = unlimited("conn", "mem_storage", "disk_storage", "streams", "consumer");
        Files.writeString(
                process.folder().resolve("nats.conf"),
                CONFIG.formatted(
                        LocalServer.HOST,
                        process.nativePort(),
                        process.httpPort(),
                        operator.issue("operator", operator.id(), JsonObject.of()),
                        system,
                        operator.issue("account", system, JsonObject.of()),
                        account.id(),
                        operator.issue("account", account.id(), JsonObject.of("limits", limits)),
                        process.certificate()
                                .map(it -> "tls { cert_file: \"%1$s\", key_file: \"%1$s\" }".formatted(it.pem()))
                                .orElse("no_tls: true")));
        process.start(program, "--config", "nats.conf");

        // The server opens this port last, when JetStream and WebSockets are ready.
        backend = process.await(() -> new Socket(LocalServer.HOST, process.nativePort()));
        backend.setTcpNoDelay(true);
        backend.setSoTimeout(TIMEOUT_MS);
        replies = new BufferedReader(new InputStreamReader(backend.getInputStream(), ISO_8859_1));
        JsonObject stream = JsonObject.of("name", "bench", "subjects", JsonArray.of("in.*"), "storage", "file");
        if (hasConsumers) {
            stream.put("max_consumers", Integer.MAX_VALUE);
        } else {
            stream.put("republish", JsonObject.of("src", "in.>", "dest", "out.>"));
        }
        request(
                login(-1, JsonObject.of()) + "SUB acks 1" + CRLF
                        + pub("$JS.API.STREAM.CREATE.bench", "acks", stream.encode()),
                1);
    }

    /** Returns limits that allow any amount of data, subscriptions and the given resources. A missing limit is 0. */
    private static JsonObject unlimited(String... resources) {
        JsonObject limits = JsonObject.of("subs", -1, "data", -1, "payload", -1);
        List.of(resources).forEach(resource -> limits.put(resource, -1));
        return limits;
    }

    /** Returns the command that logs in with a bearer token. Such a user signs nothing, so any key will do. */
    private String login(int user, JsonObject permissions) {
        String id = NatsKey.id(
                'U', ByteBuffer.allocate(NatsKey.KEY_BYTES).putInt(user).array());
        String token =
                account.issue("user", id, unlimited().put("bearer_token", true).mergeIn(permissions));
        return "CONNECT "
                + JsonObject.of("jwt", token, "protocol", 1, "headers", true, "verbose", false)
                        .encode() + CRLF;
    }

    private static String pub(String subject, String replyTo, String payload) {
        return "PUB " + subject + " " + replyTo + " " + payload.length() + CRLF + payload + CRLF;
    }

    /** Sends commands as the backend, and waits for JetStream's replies, each of which is one line of JSON. */
    private void request(String commands, int replyCount) throws IOException {
        backend.getOutputStream().write(commands.getBytes(ISO_8859_1));
        for (int left = replyCount; left > 0; ) {
            String line = replies.readLine();
            if (line == null || line.startsWith("-ERR") || line.contains("\"error\"")) {
                throw new IOException(line == null ? "NATS closed the connection" : "NATS responded " + line);
            } else if (line.equals("PING")) {
                request("PONG" + CRLF, 0);
            } else if (line.startsWith("{")) {
                left--;
            }
        }
    }

    @Override
    public ClientSocket.Endpoint endpoint() {
        return endpoint;
    }

    @Override
    public void publish(List<Message> batch) throws IOException {
        StringBuilder commands = new StringBuilder();
        batch.forEach(it -> commands.append(pub("in." + Subscriber.user(it.key()), "acks", it.json())));
        request(commands.toString(), batch.size());
    }

    @Override
    public Protocol protocol(Subscriber subscriber) {
        return new NatsProtocol(subscriber);
    }

    @Override
    public void close() throws IOException {
        backend.close();
    }

    /** The protocol is a stream of commands, which ignores the boundaries of WebSocket messages. */
    private final class NatsProtocol implements Protocol {

        private final Subscriber subscriber;
        private final String key;
        private final String login;
        private String unread = "";
        private int connections;
        private long sequence;

        NatsProtocol(Subscriber subscriber) {
            this.subscriber = subscriber;
            key = Subscriber.user(subscriber.key());
            JsonObject pub = hasConsumers
                    ? JsonObject.of("allow", JsonArray.of(CREATE_CONSUMER + "*.in." + key))
                    : JsonObject.of("deny", JsonArray.of(">"));
            JsonObject sub = JsonObject.of("allow", JsonArray.of("out." + key + (hasConsumers ? ".>" : "")));
            login = login(subscriber.id(), JsonObject.of("pub", pub, "sub", sub));
        }

        @Override
        public void onOpen() {
            unread = "";
            subscriber.send(login + (hasConsumers ? createConsumer() : "SUB out." + key + " 1" + CRLF + "PING" + CRLF));
        }

        /** The consumer is in memory, and needs neither acknowledgements nor flow control. */
        private String createConsumer() {
            connections++;
            String name = key + "-" + connections;
            String inbox = "out." + key + "." + connections;
            String start = sequence == 0 ? "\"new\"" : "\"by_start_sequence\",\"opt_start_seq\":" + (sequence + 1);
            String request = "{\"stream_name\":\"bench\",\"config\":{\"name\":\"" + name + "\",\"filter_subject\":\"in."
                    + key + "\",\"deliver_subject\":\"" + inbox + "\",\"deliver_policy\":" + start
                    + ",\"ack_policy\":\"none\",\"mem_storage\":true,\"num_replicas\":1,\"inactive_threshold\":"
                    + CONSUMER_EXPIRY_NS + "}}";
            return "SUB " + inbox + " 1" + CRLF + "SUB " + inbox + ".reply 2" + CRLF
                    + pub(CREATE_CONSUMER + name + ".in." + key, inbox + ".reply", request);
        }

        @Override
        public void onMessage(String message) {
            String text = unread.isEmpty() ? message : unread + message;
            int at = 0;
            for (int end = text.indexOf(CRLF); end >= 0; end = text.indexOf(CRLF, at)) {
                String line = text.substring(at, end);
                int next = end + CRLF.length();
                if (line.startsWith("MSG ") || line.startsWith("HMSG ")) {
                    int payloadEnd = next + Integer.parseInt(line, line.lastIndexOf(' ') + 1, line.length(), 10);
                    if (payloadEnd + CRLF.length() > text.length()) {
                        break;
                    }
                    onPayload(line, text.substring(next, payloadEnd));
                    next = payloadEnd + CRLF.length();
                } else if (line.equals("PING")) {
                    subscriber.send("PONG" + CRLF);
                } else if (line.equals("PONG")) {
                    subscriber.onSubscribed();
                } else if (line.startsWith("-ERR")) {
                    subscriber.onFailure(line);
                }
                at = next;
            }
            unread = text.substring(at);
        }

        private void onPayload(String line, String payload) {
            if (subscriber.receive(payload) > 0) {
                if (hasConsumers) {
                    // The reply subject ends with STREAM_SEQUENCE.CONSUMER_SEQUENCE.TIME.PENDING.
                    String[] parts = line.split("\\.", -1);
                    sequence = Long.parseLong(parts[parts.length - 4]);
                }
            } else if (payload.contains("\"created\"")) {
                subscriber.onSubscribed();
            } else {
                subscriber.onFailure(payload);
            }
        }
    }
}
