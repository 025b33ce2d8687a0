// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A snapshot of a room: its first members in order of arrival, and the number of others. Immutable. */
public final class MemberList {

    /** The maximum number of members in a list for a page. */
    public static final int LISTED = 250;

    public static final MemberList EMPTY = new MemberList(List.of(), 0);

    private final List<Member> members;
    private final int more;

    /** The last computed changes, as most watchers of a room have the same earlier list. */
    private volatile @Nullable Changes last;

    MemberList(List<Member> members, int more) {
        this.members = List.copyOf(members);
        this.more = more;
    }

    /**
     * The difference between two lists. Changed members count as joined.
     *
     * @param left member ids
     */
    public record Changes(MemberList before, List<Member> joined, List<String> left) {

        public boolean isEmpty() {
            return joined.isEmpty() && left.isEmpty();
        }
    }

    public List<Member> members() {
        return members;
    }

    /** Members that are not listed. */
    public int more() {
        return more;
    }

    /** Returns the changes from an earlier list to this one. */
    public Changes since(MemberList before) {
        Changes known = last;
        if (known != null && known.before == before) {
            return known;
        }
        Map<String, Member> old = byId(before);
        Map<String, Member> now = byId(this);
        List<Member> joined = new ArrayList<>(members);
        joined.removeIf(member -> member.equals(old.get(member.id())));
        Changes changes = new Changes(
                before,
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
