// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup.format;

import java.util.Comparator;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The name of a catalog in the store. It has enough information to choose or delete a restore point without reading the
 * catalog.
 *
 * @param id the catalog's time, and the random id of the backup run that wrote it
 * @param baseMs the time of the full catalog, of the same run, to which this catalog's changes apply
 * @param isComplete false if the catalog only saves the progress of a long upload, and cannot be restored
 * @param followsDeletion true if a topic was deleted since the previous catalog, or if this is the first partial
 *     restore point; retention then keeps the previous point
 */
public record PointName(ObjectId id, long baseMs, boolean isComplete, boolean followsDeletion) {

    /** Oldest first. */
    public static final Comparator<PointName> ORDER =
            Comparator.comparingLong(PointName::timeMs).thenComparingLong(PointName::run);

    private static final Pattern LEAF = Pattern.compile("(.{29})-([0-9a-f]{12})(\\.deletion)?\\.(point|progress)");

    public long timeMs() {
        return id.timeMs();
    }

    public long run() {
        return id.random();
    }

    public ObjectId base() {
        return new ObjectId(baseMs, run());
    }

    /** Returns the name within its folder. */
    public String leaf() {
        return id.leaf() + "-" + ObjectId.digits(baseMs) + (followsDeletion ? ".deletion" : "")
                + (isComplete ? ".point" : ".progress");
    }

    /** Parses a catalog's name. Returns empty for any other name. */
    public static Optional<PointName> parse(String leaf) {
        Matcher parts = LEAF.matcher(leaf);
        if (!parts.matches()) {
            return Optional.empty();
        }
        return ObjectId.parse(parts.group(1))
                .map(id -> new PointName(
                        id,
                        HexFormat.fromHexDigitsToLong(parts.group(2)),
                        parts.group(4).equals("point"),
                        parts.group(3) != null));
    }
}
