// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.log;

import io.tailrace.gateway.session.Position;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The subscribers at the end of a partition (see {@link Tail}) that have the same filter and encoding, and so get the
 * same bytes. Usually there is only one, because few subscribers filter by the same key.
 */
final class FilterGroup {

    private static final TailMember[] NOBODY = {};

    private @Nullable TailMember first;

    /** The subscribers other than {@link #first}, in order of arrival; null if there are none. */
    private @Nullable Set<TailMember> more;

    /**
     * If this group was created while new records were being decoded, those were not decoded for its filter. This map
     * then holds the position at which each subscriber has joined; otherwise it is null.
     */
    private @Nullable Map<TailMember, Position> joined;

    FilterGroup(boolean isNew) {
        this.joined = isNew ? new HashMap<>(2) : null;
    }

    /**
     * Returns true if this group was created while new records were being decoded, so that they were not decoded for
     * its filter.
     */
    boolean isNew() {
        return joined != null;
    }

    boolean isEmpty() {
        return first == null && more == null;
    }

    void add(TailMember member, Position at) {
        if (isEmpty()) {
            first = member;
        } else if (member != first) {
            if (more == null) {
                more = new LinkedHashSet<>();
            }
            more.add(member);
        }
        if (joined != null) {
            joined.put(member, at);
        }
    }

    /** Removes a member. Returns true if it was the last one. */
    boolean remove(TailMember member) {
        if (joined != null) {
            joined.remove(member);
        }
        if (!contains(member)) {
            return false;
        }
        if (member == first) {
            first = null;
        } else if (more != null) {
            more.remove(member);
            more = more.isEmpty() ? null : more;
        }
        return isEmpty();
    }

    boolean contains(TailMember member) {
        return member == first || more != null && more.contains(member);
    }

    TailMember[] members() {
        TailMember one = first;
        if (more == null) {
            return one == null ? NOBODY : new TailMember[] {one};
        }
        TailMember[] rest = more.toArray(NOBODY);
        if (one == null) {
            return rest;
        }
        TailMember[] all = new TailMember[rest.length + 1];
        all[0] = one;
        System.arraycopy(rest, 0, all, 1, rest.length);
        return all;
    }

    /**
     * Returns the position up to which a subscriber has received its records. That is {@code served}, the position of
     * the whole group, unless the subscriber has only just joined.
     */
    Position served(TailMember member, Position served) {
        return joined == null ? served : joined.getOrDefault(member, served);
    }

    /**
     * Called after new records up to {@code next} were delivered to the other groups. Removes the subscribers that have
     * missed some of them because this group was too new, and returns them with their positions.
     */
    Map<TailMember, Position> settle(Position next) {
        Map<TailMember, Position> missed = new HashMap<>();
        if (joined != null) {
            joined.forEach((member, at) -> {
                if (at.offset() < next.offset()) {
                    missed.put(member, at);
                }
            });
            joined = null;
            missed.keySet().forEach(this::remove);
        }
        return missed;
    }
}
