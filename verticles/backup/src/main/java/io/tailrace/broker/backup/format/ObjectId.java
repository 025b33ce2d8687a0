// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup.format;

import java.util.Comparator;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The name of a data object or of a full catalog.
 *
 * @param timeMs the controller's time when it asked for the object
 * @param random makes the name unique
 */
public record ObjectId(long timeMs, long random) {

    /** Oldest first. */
    public static final Comparator<ObjectId> ORDER =
            Comparator.comparingLong(ObjectId::timeMs).thenComparingLong(ObjectId::random);

    private static final Pattern LEAF = Pattern.compile("([0-9a-f]{12})-([0-9a-f]{16})");

    /** Returns the name within its folder. */
    public String leaf() {
        return digits(timeMs) + "-" + HexFormat.of().toHexDigits(random);
    }

    /** Formats a time for use in a name. */
    static String digits(long timeMs) {
        return HexFormat.of().toHexDigits(timeMs, 12);
    }

    /** Parses an object's name. Returns empty for other names, such as that of an unfinished upload. */
    public static Optional<ObjectId> parse(String leaf) {
        Matcher parts = LEAF.matcher(leaf);
        return parts.matches()
                ? Optional.of(new ObjectId(
                        HexFormat.fromHexDigitsToLong(parts.group(1)), HexFormat.fromHexDigitsToLong(parts.group(2))))
                : Optional.empty();
    }
}
