// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.store;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Reads entries, whose keys are sorted as unsigned bytes. Calls may block, and throw {@link SortedStoreException}. */
public interface StoreReader {

    byte @Nullable [] get(byte[] key);

    /** Returns the entries from {@code from} up to but excluding {@code until}. The caller must close the cursor. */
    Cursor scan(byte[] from, byte[] until, boolean isDescending);

    /** Returns the lowest key above all keys with this prefix, which must have a byte other than 0xff. */
    static byte[] endOf(byte[] prefix) {
        int length = prefix.length;
        while (prefix[length - 1] == -1) {
            length--;
        }
        byte[] end = Arrays.copyOf(prefix, length);
        end[length - 1]++;
        return end;
    }

    /** Begins before the first entry. One thread at a time may use it. */
    interface Cursor extends AutoCloseable {

        boolean next();

        byte[] key();

        byte[] value();

        @Override
        void close();
    }
}
