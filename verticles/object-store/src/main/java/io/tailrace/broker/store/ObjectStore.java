// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.store;

import java.io.IOException;
import java.util.function.Consumer;

/**
 * Objects that never change: a name is written again only with the same content, to replace a lost or damaged object, or
 * to encrypt it with another key.
 * A name is {@code folder/.../leaf}, of letters, digits and {@code - _ .}.
 *
 * <p>All methods block, and fail when the store is silent for longer than its timeout. A request that failed may still take effect later.
 * Safe from any thread but an event loop.
 */
public interface ObjectStore extends AutoCloseable {

    /** An object on its way to the store. It becomes visible completely or not at all. */
    interface Upload extends AutoCloseable {

        /** Appends bytes to the object. After a failure the store may still read the array, so do not reuse it. */
        void write(byte[] bytes, int length) throws IOException;

        /** Returns when the object is durable. */
        void finish() throws IOException;

        /** Discards the object unless it is finished. */
        @Override
        void close();
    }

    Upload create(String name) throws IOException;

    /**
     * Like {@link #create}, but safe while others write or clean up the same name. The object stays as it is until the
     * upload is finished.
     *
     * @param scratch a name that nobody else uses, under which a crash may leave the unfinished upload
     */
    default Upload replace(String name, String scratch) throws IOException {
        return create(name);
    }

    /**
     * Returns a range of an object; fewer bytes, or none, where the object ends.
     *
     * @throws NoSuchFileException if there is no such object
     * @throws DamagedObjectException if the store gets a disk error when it reads that range
     */
    byte[] read(String name, long position, int length) throws IOException;

    /** Passes the names of the objects and folders directly in a folder, in any order. The empty name is the top of the store. */
    void list(String folder, Consumer<String> leaves) throws IOException;

    /** Returns false if there is no object below a folder. {@link #list} may still name a folder whose objects were deleted. */
    default boolean hasObjects(String folder) throws IOException {
        return true;
    }

    /** Succeeds if the object does not exist. */
    void delete(String name) throws IOException;

    /**
     * Declares that a top-level folder must exist, so that the store fails rather than create it again. Only a
     * directory store needs this: if its file system is unmounted, it would write to the disk beneath the mount point.
     *
     * @throws StoreLostException if the folder has disappeared
     */
    default void requireFolder(String folder) throws IOException {}

    /** Fails the requests that wait, and all later ones. */
    @Override
    void close();
}
