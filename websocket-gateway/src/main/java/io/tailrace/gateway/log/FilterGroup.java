// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.log;

import io.tailrace.gateway.session.Position;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The subscribers of a {@link Tail} that have the same filter and encoding. Usually there is only one, because few
 * subscribers filter by the same key.
 */
final class FilterGroup {

    private static final TailMember[] NOBODY = {};

    private @Nullable TailMember first;

    /** The further members, in order of arrival; null while there are none. */
    private @Nullable Set<TailMember> more;

    /**
     * The positions of the subscribers that joined while a shared read was being decoded, which may not include them;
     * null if there are none.
     */
    private @Nullable Map<TailMember, Position> joined;

    FilterGroup(boolean isNew) {
        this.joined = isNew ? new HashMap<>(2) : null;
    }

    /**
     * Returns true if this group was created while the current shared read was being decoded, so that this read has
     * nothing for it.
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
     * Returns the position up to which a subscriber has its records. That is {@code served}, the position of the whole
     * group, unless the subscriber has just joined.
     */
    Position served(TailMember member, Position served) {
        return joined == null ? served : joined.getOrDefault(member, served);
    }

    /**
     * Called when a shared read was delivered up to {@code next}. Removes the subscribers that joined at an earlier
     * position and missed that read, and returns them with their positions.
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
