// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.websocket;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The sub-protocols of a WebSocket (RFC 6455, section 1.9) and their paths. */
public enum SubProtocol {
    JSON("tailrace.v1.json", "/v1/socket"),
    BINARY("tailrace.v1.bin", "/v1/socket"),
    KAFKA("kafka", "/kafka"),

    /** The client offers none of the sub-protocols of this path. */
    NONE("", ""),

    /** No WebSocket is served at the requested path. */
    NOWHERE("", "");

    private static final List<SubProtocol> SERVED = List.of(JSON, BINARY, KAFKA);

    private final String text;
    private final String path;

    SubProtocol(String text, String path) {
        this.text = text;
        this.path = path;
    }

    public static List<String> names() {
        return SERVED.stream().map(it -> it.text).toList();
    }

    String path() {
        return path;
    }

    /** Returns the paths that have WebSockets. */
    public static Set<String> paths() {
        return SERVED.stream().map(it -> it.path).collect(Collectors.toSet());
    }

    /**
     * Selects the first of the client's sub-protocols that the server supports, and returns {@link #NONE} if that one
     * belongs to another path. A client that names no sub-protocol gets the path's default.
     *
     * @param wanted the value of the header {@code Sec-WebSocket-Protocol}: names, separated by commas; null if it is
     *     absent
     */
    static SubProtocol at(@Nullable String path, @Nullable String wanted) {
        for (SubProtocol first : SERVED) {
            if (first.path.equals(path)) {
                return wanted == null ? first : select(first.path, wanted);
            }
        }
        return NOWHERE;
    }

    private static SubProtocol select(String path, String wanted) {
        for (String name : wanted.split(",", -1)) {
            for (SubProtocol known : SERVED) {
                if (known.text.equals(name.strip())) {
                    return known.path.equals(path) ? known : NONE;
                }
            }
        }
        return NONE;
    }
}
