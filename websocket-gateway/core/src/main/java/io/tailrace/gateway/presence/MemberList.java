// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of a presence list: the first members of a room in order of arrival, and the number of further
 * ones.
 */
public final class MemberList {

    /** The maximum number of members in a presence list that is sent to a browser. */
    public static final int LISTED = 250;

    public static final MemberList EMPTY = new MemberList(List.of(), 0);

    private final List<Member> members;
    private final int more;

    /**
     * Caches the result of the last call of {@link #since}, because most watchers of a room ask for the changes from
     * the same earlier list.
     */
    private volatile @Nullable Changes last;

    MemberList(List<Member> members, int more) {
        this.members = List.copyOf(members);
        this.more = more;
    }

    /**
     * The difference between two presence lists. A member whose data has changed counts as joined.
     *
     * @param before the members of the earlier list. That list itself would keep all lists before it in memory
     * @param left the ids of the members that have left
     */
    public record Changes(List<Member> before, List<Member> joined, List<String> left) {

        public boolean isEmpty() {
            return joined.isEmpty() && left.isEmpty();
        }
    }

    public List<Member> members() {
        return members;
    }

    /** Returns the number of members in the room beyond those that are listed. */
    public int more() {
        return more;
    }

    /** Returns the number of all members in the room. */
    int size() {
        return members.size() + more;
    }

    /** Returns the changes from an earlier list to this one. */
    public Changes since(MemberList before) {
        Changes known = last;
        if (known != null && known.before == before.members) {
            return known;
        }
        Map<String, Member> old = byId(before);
        Map<String, Member> now = byId(this);
        List<Member> joined = new ArrayList<>(members);
        joined.removeIf(member -> member.equals(old.get(member.id())));
        Changes changes = new Changes(
                before.members,
                joined,
                before.members.stream()
                        .map(Member::id)
                        .filter(id -> !now.containsKey(id))
                        .toList());
        last = changes;
        return changes;
    }

    private static Map<String, Member> byId(MemberList list) {
        return list.members.stream().collect(Collectors.toMap(Member::id, Function.identity()));
    }
}
