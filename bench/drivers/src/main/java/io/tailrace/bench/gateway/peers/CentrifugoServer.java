// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway.peers;

import io.tailrace.bench.Programs;
import io.tailrace.bench.servers.LocalServer;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.StringJoiner;
import java.util.UUID;

/** Centrifugo 6 with its memory engine and JSON protocol. Each key is a channel with a history. */
final class CentrifugoServer implements PushServer {

    private static final String CONFIG =
            """
            {
              "http_server": {"address": "%1$s", "port": %2$d, "tls": %5$s},
              "http_api": {"key": "%3$s"},
              "client": {"allowed_origins": ["%6$s"], "token": {"hmac_secret_key": "%3$s"}},
              "channel": {
                "without_namespace": {"%4$s": true, "force_recovery": true, "history_size": 100, "history_ttl": "1h"}
              },
              "websocket": {"use_write_buffer_pool": true},
              "health": {"enabled": true},
              "usage_stats": {"disabled": true}
            }
            """;

    private static final String OFFSET = "\"offset\":";

    private final Use use;
    private final String secret = UUID.randomUUID().toString();
    private final HttpBackend backend;
    private final ClientSocket.Endpoint endpoint;

    /** Returns the side of the comparison that runs this executable file. */
    static Contender contender(String program) throws IOException, InterruptedException {
        return new Contender(
                "Centrifugo",
                Programs.run(program, "version")
                        + ". The last 100 messages of each channel are in memory, and nothing"
                        + " is on disk. Every client can resume, but not after a restart",
                false,
                (process, use) -> new CentrifugoServer(process, use, program));
    }

    private CentrifugoServer(LocalServer process, Use use, String program) throws Exception {
        this.use = use;
        backend = HttpBackend.of(process, "X-API-Key", secret);
        endpoint = ClientSocket.Endpoint.of(process, "/connection/websocket");
        String permission = use == Use.BROADCAST ? "allow_subscribe_for_client" : "allow_user_limited_channels";
        JsonObject tls = process.certificate()
                .map(it -> it.pem().toString())
                .map(pem -> JsonObject.of("enabled", true, "cert_pem", pem, "key_pem", pem))
                .orElseGet(() -> JsonObject.of("enabled", false));
        Files.writeString(
                process.folder().resolve("config.json"),
                CONFIG.formatted(
                        LocalServer.HOST, process.httpPort(), secret, permission, tls.encode(), backend.origin()));
        process.start(program, "--config", "config.json");
        process.await(() -> backend.get("/health"));
    }

    /** Returns the channel of a key. Only the user after a {@code #} may subscribe to it. */
    private String channel(int key) {
        return use == Use.BROADCAST ? "all" : "inbox#" + Subscriber.user(key);
    }

    @Override
    public ClientSocket.Endpoint endpoint() {
        return endpoint;
    }

    @Override
    public void publish(List<Message> batch) throws IOException {
        StringJoiner commands = new StringJoiner(",", "{\"commands\":[", "]}");
        batch.forEach(it ->
                commands.add("{\"publish\":{\"channel\":\"" + channel(it.key()) + "\",\"data\":" + it.json() + "}}"));
        backend.post("/api/batch", commands.toString());
    }

    @Override
    public Protocol protocol(Subscriber subscriber) {
        return new CentrifugoProtocol(subscriber);
    }

    /** A WebSocket message has one command, reply or push on each line. */
    private final class CentrifugoProtocol implements Protocol {

        private final Subscriber subscriber;
        private final String token;
        private String epoch = "";
        private int offset;

        CentrifugoProtocol(Subscriber subscriber) {
            this.subscriber = subscriber;
            token = Jwt.hs256(JsonObject.of("sub", Subscriber.user(subscriber.id())), secret);
        }

        @Override
        public void onOpen() {
            String position = epoch.isEmpty() ? "" : ",\"recover\":true,\"epoch\":\"" + epoch + "\"," + OFFSET + offset;
            subscriber.send("{\"id\":1,\"connect\":{\"token\":\"" + token + "\"}}\n"
                    + "{\"id\":2,\"subscribe\":{\"channel\":\"" + channel(subscriber.key()) + "\"" + position + "}}");
        }

        @Override
        public void onMessage(String message) {
            for (String line : message.split("\n", -1)) {
                if (line.startsWith("{\"push\"") && subscriber.receive(line) > 0) {
                    offset = Fields.number(line, OFFSET);
                } else if (line.startsWith("{\"id\":2,\"subscribe\"")) {
                    onSubscribed(line);
                } else if (line.equals("{}")) {
                    subscriber.send("{}"); // the pong for a ping
                } else if (!line.isEmpty() && !line.startsWith("{\"id\":1,\"connect\"")) {
                    subscriber.onFailure(line);
                    return;
                }
            }
        }

        /** The reply has the missed messages. Its own offset is the one before them, and offsets have no gaps. */
        private void onSubscribed(String reply) {
            int missed = subscriber.receive(reply);
            offset = epoch.isEmpty() ? Fields.number(reply, OFFSET) : offset + missed;
            epoch = Fields.string(reply, "\"epoch\":\"", 0);
            subscriber.onSubscribed();
        }
    }
}
