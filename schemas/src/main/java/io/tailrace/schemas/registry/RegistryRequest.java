// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP request to the registry. Nodes serialize it for each other, so new record components must be added at the
 * end.
 *
 * @param path decoded segments, without empty ones
 * @param acceptsNewFields whether the client tolerates fields that it does not know; old Java clients fail on them
 */
public record RegistryRequest(
        String method, List<String> path, Map<String, String> query, String body, boolean acceptsNewFields) {

    /** The key in {@code query} for the value of {@link #CLIENT_HEADER}. Nodes of earlier releases forward and ignore it. */
    private static final String CLIENT = ":client";

    /** The header in which Confluent's clients send their language and version. */
    public static final String CLIENT_HEADER = "confluent-client-version";

    /**
     * Builds the {@code query} map from a request's parameters. If a parameter {@code key} is repeated, its later
     * values are stored under {@code key:1}, {@code key:2} and so on.
     *
     * @param client the value of {@link #CLIENT_HEADER}
     */
    public static Map<String, String> query(Iterable<Map.Entry<String, String>> parameters, @Nullable String client) {
        Map<String, String> query = new HashMap<>();
        Map<String, Integer> counts = new HashMap<>();
        parameters.forEach(
                it -> query.put(repeated(it.getKey(), counts.merge(it.getKey(), 1, Integer::sum) - 1), it.getValue()));
        if (client != null) {
            query.put(CLIENT, client);
        }
        return query;
    }

    private static String repeated(String name, int index) {
        return index == 0 ? name : name + ":" + index;
    }

    /** Returns all values of a parameter. */
    List<String> values(String name) {
        return IntStream.iterate(0, i -> query.containsKey(repeated(name, i)), i -> i + 1)
                .mapToObj(i -> query.get(repeated(name, i)))
                .toList();
    }

    /**
     * Returns true for Confluent's JavaScript client. Unlike Confluent's other clients, it does not count map entry
     * types in a Protobuf message index.
     */
    boolean isFromJavaScript() {
        return query.getOrDefault(CLIENT, "").startsWith("javascript/");
    }

    /**
     * Splits a percent-encoded path. A plus sign stays a plus sign.
     *
     * @throws RegistryException if an escape is malformed
     */
    public static List<String> segments(String path) {
        try {
            return Arrays.stream(path.split("/"))
                    .filter(segment -> !segment.isEmpty())
                    .map(segment -> URLDecoder.decode(segment.replace("+", "%2B"), UTF_8))
                    .toList();
        } catch (IllegalArgumentException malformed) {
            throw RegistryError.BAD_REQUEST.because("The path has a malformed escape; write % as %25");
        }
    }

    public boolean isGet() {
        return method.equals("GET");
    }

    /**
     * Returns true if a retry gets the same response. That is not so for a deletion, whose retry would find nothing.
     */
    public boolean isRepeatable() {
        return !method.equals("DELETE");
    }
}
