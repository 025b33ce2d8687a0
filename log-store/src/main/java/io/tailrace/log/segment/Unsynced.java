// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.segment;

import io.tailrace.log.disk.SharedFile;
import io.tailrace.log.segment.OpenFiles.Handle;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** Tracks the files of one log that changed since the last ticket, and whether its directory changed. */
public final class Unsynced {

    private final List<Handle> files = new ArrayList<>(1);
    private boolean directory;

    /** @param pinned true to keep the file open until it is drained; use it when a sync follows soon */
    void file(Handle handle, boolean pinned) {
        if (!files.contains(handle)) {
            forget(handle); // drop an older handle of the same file, left from before the log was reloaded
            files.add(handle);
        }
        if (pinned) {
            handle.pin();
        }
    }

    void forget(Handle handle) {
        files.removeIf(known -> known.isSameFile(handle));
        handle.unpin();
    }

    /** Marks the directory as unsynced, after a file was created, renamed or deleted. */
    public void directory() {
        directory = true;
    }

    public boolean isDirectory() {
        return directory;
    }

    public boolean isEmpty() {
        return files.isEmpty() && !directory;
    }

    /**
     * Moves the files to {@code target}, each with a reference that the caller must release.
     *
     * @param isInUse false to close the handles too, because the log is unloaded
     */
    public void drainTo(Collection<SharedFile> target, boolean isInUse) {
        for (Handle handle : files) {
            target.add(handle.share());
            handle.unpin();
            if (!isInUse) {
                handle.close();
            }
        }
        clear();
    }

    /** Adds the files to {@code target}, each with a reference. They still count as unsynced. */
    public void shareWith(Collection<SharedFile> target) {
        files.forEach(handle -> target.add(handle.share()));
    }

    public void clear() {
        files.forEach(Handle::unpin);
        files.clear();
        directory = false;
    }
}
