// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.compaction;

import io.tailrace.log.LogConfig.Superseding;
import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.disk.StorageException.Kind;
import java.util.Optional;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The first half of a compaction pass, which finds the newest record of each key. For most logs, the keys fit into the
 * in-memory {@link OffsetMap}. If it fills up, the keys are spilled to a file ({@link SpilledKeys}), so that one pass
 * still covers the log. If the disk has no space for that, the pass ends where the map filled up, and the next pass
 * continues there.
 */
final class NewestSearch implements AutoCloseable {

    private final CompactionPlan plan;
    private final Disk disk;
    private final OffsetMap map;
    private final BufferSupplier buffers;
    private KeyIndexing indexing;
    private @Nullable SpilledKeys spilled;
    private boolean isIndexed;
    private boolean isMapEnough;

    NewestSearch(CompactionPlan plan, Disk disk, OffsetMap map, BufferSupplier buffers) {
        this.plan = plan;
        this.disk = disk;
        this.map = map;
        this.buffers = buffers;
        this.indexing = intoMap();
        // Spilled keys mark only the records that were noted, so they cannot serve a pass that notes some records.
        this.isMapEnough = plan.log().config().compaction().superseding() != Superseding.ALL;
    }

    private KeyIndexing intoMap() {
        map.clear(plan.firstDirtyOffset());
        return new KeyIndexing(plan, plan.firstDirtyOffset(), disk, map, buffers);
    }

    /** Reads about {@code maxBytes}. Returns the result once the search is done. */
    Optional<NewestRecords> step(int maxBytes) {
        SpilledKeys notes = spilled;
        if (notes == null) {
            if (!indexing.step(maxBytes)) {
                return Optional.empty();
            }
            if (isMapEnough || !indexing.isCutShort()) {
                return Optional.of(map);
            }
        }
        try {
            if (notes == null) {
                spilled = new SpilledKeys(disk, plan.log().directory(), map);
                indexing = new KeyIndexing(plan, 0, disk, spilled, buffers);
            } else if (!isIndexed) {
                isIndexed = indexing.step(maxBytes);
                if (isIndexed && notes.endOffset() <= plan.firstDirtyOffset()) {
                    // Spilling makes no progress, because its record limit is reached within the already compacted
                    // part. Use the in-memory map instead.
                    goBackToMap();
                }
            } else if (notes.step(maxBytes)) {
                close();
                return Optional.of(notes);
            }
        } catch (StorageException failed) {
            if (failed.kind() != Kind.NO_SPACE) {
                throw failed;
            }
            goBackToMap();
        }
        return Optional.empty();
    }

    private void goBackToMap() {
        close();
        isMapEnough = true;
        indexing = intoMap();
    }

    @Override
    public void close() {
        indexing.close();
        SpilledKeys notes = spilled;
        spilled = null;
        if (notes != null) {
            notes.close();
        }
    }
}
