// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.wire;

import java.util.Arrays;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks a client's {@code Sec-WebSocket-Extensions} (RFC 6455, section 9.1) for {@code permessage-deflate} (RFC 7692) without context
 * takeover. Only then is a compressed message the same for all receivers, and a connection needs no compressor of its own.
 */
public final class DeflateOffer {

    /**
     * The value of {@code Sec-WebSocket-Extensions} in the server's response, if it accepts the client's offer of
     * compression.
     */
    public static final String ANSWER = "permessage-deflate; server_no_context_takeover; client_no_context_takeover";

    private static final String NAME = "permessage-deflate";

    private DeflateOffer() {}

    /**
     * Returns true if the client offers compression with parameters that the gateway supports.
     *
     * @param header all values of {@code Sec-WebSocket-Extensions}, separated by commas; null if the header is absent
     */
    public static boolean isAcceptable(@Nullable String header) {
        return header != null && Arrays.stream(header.split(",")).anyMatch(DeflateOffer::isOne);
    }

    private static boolean isOne(String offer) {
        String[] parts = offer.split(";");
        if (!parts[0].strip().equalsIgnoreCase(NAME)) {
            return false;
        }
        Set<String> seen = new HashSet<>();
        for (int i = 1; i < parts.length; i++) {
            String[] pair = parts[i].split("=", 2);
            String name = pair[0].strip().toLowerCase(Locale.ROOT);
            String value = pair.length == 1 ? "" : pair[1].strip().replaceAll("^\"(.*)\"$", "$1");
            if (!seen.add(name) || !isHonoured(name, value)) {
                return false;
            }
        }
        return true;
    }

    private static boolean isHonoured(String name, String value) {
        return switch (name) {
            case "server_no_context_takeover", "client_no_context_takeover" -> value.isEmpty();
            // The client offers to compress with a smaller window. The server can decompress any size, so it ignores
            // the offer.
            case "client_max_window_bits" -> value.isEmpty() || value.matches("[89]|1[0-5]");
            // The gateway always compresses with the largest window, so it cannot accept a lower limit.
            case "server_max_window_bits" -> value.equals("15");
            default -> false;
        };
    }
}
