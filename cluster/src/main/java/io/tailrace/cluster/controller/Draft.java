// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ImageBuilder;
import io.tailrace.cluster.metadata.MetadataRecord;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.cluster.metadata.codec.ByteWriter;
import io.tailrace.cluster.metadata.codec.MetadataRecordCodec;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;

/**
 * Collects the records of one request, and the image that results from them. Later items of the request are decided
 * against that image.
 *
 * <p>Records are grouped into units. A unit goes into one log entry, so it is atomic; different units may end up in
 * different entries.
 */
public final class Draft {

    /** The maximum size of a unit. A log entry is only slightly larger, and the log's buffers hold twice this size. */
    static final int MAX_UNIT_BYTES = 1 << 20;

    private final List<byte[]> units = new ArrayList<>();
    private ClusterImage image;

    Draft(ClusterImage image) {
        this.image = image;
    }

    /** Returns the image with all records emitted so far. */
    public ClusterImage image() {
        return image;
    }

    List<byte[]> units() {
        return units;
    }

    /** Adds the records as one atomic unit. Returns an error if the unit is too large. */
    public Outcome emit(MetadataRecord... records) {
        return emit(List.of(records));
    }

    Outcome emit(List<? extends MetadataRecord> records) {
        if (records.isEmpty()) {
            return Outcome.ok();
        }
        byte[] unit = join(records.stream().map(MetadataRecordCodec::encode).toList());
        if (unit.length > MAX_UNIT_BYTES) {
            return Outcome.refused(
                    Errors.POLICY_VIOLATION,
                    "The change takes " + unit.length + " bytes of metadata; at most " + MAX_UNIT_BYTES
                            + " can be changed at once.");
        }
        units.add(unit);
        image = ImageBuilder.apply(image, records);
        return Outcome.ok();
    }

    /** Adds each record as a separate unit. Use it only for records that are known to be small. */
    public void emitEach(List<? extends MetadataRecord> records) {
        for (MetadataRecord record : records) {
            units.add(MetadataRecordCodec.encode(record));
        }
        image = ImageBuilder.apply(image, records);
    }

    private static byte[] join(List<byte[]> parts) {
        if (parts.size() == 1) {
            return parts.get(0);
        }
        ByteWriter all =
                new ByteWriter(parts.stream().mapToInt(part -> part.length).sum());
        parts.forEach(all::raw);
        return all.toBytes();
    }
}
