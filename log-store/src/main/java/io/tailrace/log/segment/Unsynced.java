// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.segment;

import io.tailrace.log.disk.SharedFile;
import io.tailrace.log.segment.OpenFiles.Handle;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * Tracks which files of one log have changed since they were last handed to a sync, and whether its directory has
 * changed.
 */
public final class Unsynced {

    private final List<Handle> files = new ArrayList<>(1);
    private boolean directory;

    /**
     * Marks a file as unsynced.
     *
     * @param pinned true to keep the file open until it is handed to a sync; use it when that follows soon
     * @return false if the file was unsynced already
     */
    boolean file(Handle handle, boolean pinned) {
        boolean isAdded = !files.contains(handle);
        if (isAdded) {
            forget(handle); // drop an older handle of the same file, left from before the log was reloaded
            files.add(handle);
        }
        if (pinned) {
            handle.pin();
        }
        return isAdded;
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
     * Hands the unsynced files over to a sync, by moving them to {@code target}. Each has a reference that the caller
     * must release.
     *
     * @param isInUse false if the log is unloaded, in which case the files are also removed from the cache of open
     *     files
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

    /**
     * Adds the unsynced files to {@code target}, each with a reference that the caller must release. Unlike
     * {@link #drainTo}, it keeps tracking them as unsynced.
     */
    public void shareWith(Collection<SharedFile> target) {
        files.forEach(handle -> target.add(handle.share()));
    }

    public void clear() {
        files.forEach(Handle::unpin);
        files.clear();
        directory = false;
    }
}
