// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.durable;

import java.util.Locale;

/**
 * The properties that a stream gets when it is created.
 *
 * @param ttlSeconds the time without reads and writes after which the stream expires, or {@link #NEVER}
 * @param expiresAtMs the time at which the stream expires, in milliseconds since the epoch, or {@link #NEVER}
 */
public record StreamSettings(String contentType, long ttlSeconds, long expiresAtMs) {

    public static final long NEVER = -1;
    public static final String JSON = "application/json";
    public static final StreamSettings NONE = of("");

    /** Returns the settings of a stream that does not expire. */
    public static StreamSettings of(String contentType) {
        return new StreamSettings(contentType, NEVER, NEVER);
    }

    /** Returns the content type in lower case, without parameters. */
    public String mediaType() {
        int end = contentType.indexOf(';');
        return (end < 0 ? contentType : contentType.substring(0, end)).strip().toLowerCase(Locale.ROOT);
    }

    public boolean isJson() {
        return mediaType().equals(JSON);
    }
}
