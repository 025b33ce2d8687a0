// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import io.tailrace.broker.chaos.Anomaly.Kind;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Short durable streams on a tiered topic. The writer repeats a failed append at another node, and the reader continues
 * at its offset at any node. Each message must be read once, in order, as soon as it is acknowledged.
 */
final class StreamActivity extends Activity {

    private static final String TOPIC = "streams";
    private static final String LOGIN = SecuredCluster.basic(SecuredCluster.APP);
    private static final int MESSAGES = 5;
    private static final int MAX_REMEMBERED = 5;

    /** The time at which each of the latest complete streams began, by its number. */
    private final NavigableMap<Integer, Long> complete = new TreeMap<>();

    private int stream;
    private long beganMs;
    private int next;
    private String offset = "-1";

    StreamActivity(SecuredCluster cluster, EverythingOptions options) {
        super(cluster, options);
    }

    @Override
    boolean needsUpgrade() {
        return true;
    }

    @Override
    void begin() throws InterruptedException {
        Map<String, String> config = new HashMap<>(SecuredCluster.tiered(2_048, options.retentionMs()));
        config.put("durable.streams.enable", "true");
        cluster.createTopic(TOPIC, 1, config);
        beginStream();
        startWriter(repeating("streams", 1_000, this::step));
    }

    private void beginStream() {
        stream++;
        beganMs = history.nowMs();
        next = 0;
        offset = "-1";
    }

    private static HttpRequest.Builder request(SecuredCluster of, int node, int stream, String query) {
        return of.request(node, LOGIN, "/v1/topics/" + TOPIC + "/streams/stream-" + stream + query)
                .setHeader("content-type", "text/plain");
    }

    private static String message(int number) {
        return "message " + number + ";";
    }

    /** Appends and reads one message. After a failure, the next call repeats both. */
    private void step(Random random) throws IOException, InterruptedException {
        if (next == 0) {
            send(request(cluster, cluster.anyNode(random), stream, "").PUT(BodyPublishers.noBody()));
        }
        HttpRequest.Builder append = request(cluster, cluster.anyNode(random), stream, "")
                .headers("producer-id", "writer", "producer-epoch", "0", "producer-seq", Integer.toString(next));
        if (next == MESSAGES - 1) {
            append.header("stream-closed", "true");
        }
        send(append.POST(BodyPublishers.ofString(message(next))));
        int node = cluster.anyNode(random);
        HttpResponse<String> read = send(request(cluster, node, stream, "?offset=" + offset));
        expect("stream-" + stream + " from " + offset + " at node " + node, read.body(), message(next));
        offset = read.headers().firstValue("stream-next-offset").orElseThrow();
        if (++next == MESSAGES) {
            complete.put(stream, beganMs);
            if (complete.size() > MAX_REMEMBERED) {
                complete.pollFirstEntry();
            }
            beginStream();
        }
    }

    /** Only retention may make a node reject a request. The writer then continues with a new stream. */
    private HttpResponse<String> send(HttpRequest.Builder request) throws IOException, InterruptedException {
        HttpResponse<String> response = cluster.send(request);
        if (response.statusCode() / 100 == 4 && response.statusCode() != 429) {
            if (!mayHaveExpired(beganMs)) {
                referee.report(Kind.WRONG_RESULT, response + ": " + response.body());
            }
            beginStream();
        }
        SecuredCluster.ok(response);
        return response;
    }

    private boolean mayHaveExpired(long sinceMs) {
        return history.nowMs() - sinceMs > options.retentionMs();
    }

    @Override
    void check() throws InterruptedException {
        Random random = new Random(nextSeed());
        int open = stream;
        referee.await("a stream is complete", () -> {
            while (complete.ceilingKey(open) == null) {
                step(random);
            }
            return "";
        });
        String all =
                IntStream.range(0, MESSAGES).mapToObj(StreamActivity::message).collect(Collectors.joining());
        for (Map.Entry<Integer, Long> it : complete.entrySet()) {
            String content =
                    referee.retry("a stream is read", () -> content(cluster, cluster.anyNode(random), it.getKey()));
            if (!mayHaveExpired(it.getValue())) {
                expect("stream-" + it.getKey(), content, all + " closed");
            }
        }
        referee.say("durable streams: " + (stream - 1));
    }

    private static String content(SecuredCluster of, int node, int stream) throws IOException, InterruptedException {
        StringBuilder content = new StringBuilder();
        for (String from = "-1"; ; ) {
            HttpResponse<String> response = of.send(request(of, node, stream, "?offset=" + from));
            if (response.statusCode() == 404 || response.statusCode() == 410) {
                return "gone";
            }
            content.append(SecuredCluster.ok(response));
            if (response.headers().firstValue("stream-up-to-date").isPresent()) {
                return content + (response.headers().firstValue("stream-closed").isPresent() ? " closed" : " open");
            }
            from = response.headers().firstValue("stream-next-offset").orElseThrow();
        }
    }

    @Override
    Map<String, Object> facts(SecuredCluster of) throws Exception {
        Map<String, Object> facts = new HashMap<>();
        for (int number : complete.keySet()) {
            facts.put("stream-" + number, content(of, of.members().getLast(), number));
        }
        return facts;
    }
}
