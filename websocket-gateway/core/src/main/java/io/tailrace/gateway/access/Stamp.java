// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.access;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A token's place in the cluster's history of revocations, which needs no clock.
 *
 * @param offset the revocations below this offset are older than the token
 * @param resetMs identifies the last restore or recovery that has ended all tokens; 0 for none
 * @param lossMs identifies the last loss of the revocations' log; 0 for none
 */
public record Stamp(long offset, long resetMs, long lossMs) {

    /** The name of the field in both formats of tokens. */
    public static final String FIELD = "tailrace.stamp";

    /** A later release may append further parts. */
    private static final Pattern TEXT = Pattern.compile("(\\d{1,18})\\.(\\d{1,18})\\.(\\d{1,18})");

    /** Returns null if the field is absent or has another form. */
    public static @Nullable Stamp parse(@Nullable Object field) {
        if (!(field instanceof String text)) {
            return null;
        }
        Matcher parts = TEXT.matcher(text);
        return parts.lookingAt()
                ? new Stamp(
                        Long.parseLong(parts.group(1)), Long.parseLong(parts.group(2)), Long.parseLong(parts.group(3)))
                : null;
    }

    public String text() {
        return offset + "." + resetMs + "." + lossMs;
    }
}
