// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * An HTTP request to the registry. Nodes forward it, so new components go at the end.
 *
 * @param path decoded segments, without empty ones
 * @param acceptsNewFields whether the client tolerates fields that it does not know; old Java clients fail on them
 */
public record RegistryRequest(
        String method, List<String> path, Map<String, String> query, String body, boolean acceptsNewFields) {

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

    /** Whether a repetition has the same response: a second deletion would find nothing. */
    public boolean isRepeatable() {
        return !method.equals("DELETE");
    }
}
