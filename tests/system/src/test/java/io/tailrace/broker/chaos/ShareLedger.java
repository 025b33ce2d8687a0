// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Tracks the outcome of each record of one partition in a share group, and finds forbidden outcomes. Safe from any thread. */
final class ShareLedger {

    /** Answers to one record whose end is known, and whether one was sent of which it is not. */
    private static final class Entry {
        private int accepted;
        private int rejected;
        private boolean isUnsure;
    }

    private final Map<Long, Entry> entries = new HashMap<>();
    private final Map<String, Long> newest = new HashMap<>();
    private final List<String> inversions = new ArrayList<>();

    private Entry entry(long offset) {
        return entries.computeIfAbsent(offset, first -> new Entry());
    }

    /** A member has got it. Returns whether a later record with the same key was delivered before. */
    synchronized boolean isLate(String key, long offset) {
        return newest.merge(key, offset, Math::max) > offset;
    }

    /** A member had a record that was {@linkplain #isLate late}, and the broker has confirmed that it was the one to have it. */
    synchronized void outOfOrder(long offset) {
        inversions.add(offset + " came after one behind it with its key");
    }

    /** The broker has confirmed it. */
    synchronized void accepted(long offset) {
        entry(offset).accepted++;
    }

    /** The broker has confirmed it. */
    synchronized void rejected(long offset) {
        entry(offset).rejected++;
    }

    /** Accepted or rejected, but it is unknown whether the broker got that. */
    synchronized void unsure(long offset) {
        entry(offset).isUnsure = true;
    }

    /**
     * Returns the violations.
     *
     * @param written offsets that have a record
     * @param letters offsets that the dead letters name
     */
    synchronized List<String> faults(Collection<Long> written, Collection<Long> letters) {
        List<String> faults = new ArrayList<>(inversions);
        Set<Long> known = new TreeSet<>();
        for (long offset : letters) {
            if (!known.add(offset)) {
                faults.add(offset + " is among the dead letters twice");
            }
            Entry entry = entries.get(offset);
            if (entry == null || (entry.rejected == 0 && !entry.isUnsure)) {
                faults.add(offset + " is among the dead letters, and nobody has rejected it");
            }
        }
        for (long offset : written) {
            Entry entry = entries.get(offset);
            if (entry == null) {
                faults.add(offset + " was given to nobody, or to nobody who was done with it");
            } else if (entry.accepted + entry.rejected > 1) {
                faults.add(offset + " came again after that was confirmed");
            } else if (entry.rejected == 1 && !known.contains(offset)) {
                faults.add(offset + " was rejected and is not among the dead letters");
            }
        }
        return faults;
    }
}
