// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.access;

import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * A user together with the groups listed in its login token. ACLs for {@code Group:NAME} apply to each member of that
 * group.
 *
 * <p>An instance equals only other {@code GroupedPrincipal}s. Use {@link #isSame} to compare users regardless of
 * groups.
 */
public final class GroupedPrincipal extends KafkaPrincipal {

    public static final String GROUP_TYPE = "Group";

    private final List<String> groups;

    private GroupedPrincipal(String type, String name, List<String> groups) {
        super(type, name);
        this.groups = List.copyOf(groups);
    }

    public static KafkaPrincipal of(String type, String name, List<String> groups) {
        return groups.isEmpty() ? new KafkaPrincipal(type, name) : new GroupedPrincipal(type, name, groups);
    }

    public static List<String> groupsOf(KafkaPrincipal principal) {
        return principal instanceof GroupedPrincipal it ? it.groups : List.of();
    }

    /**
     * Returns the names by which ACLs refer to the principal and its groups: {@code User:alice}, {@code Group:staff}.
     */
    public static List<String> namesOf(KafkaPrincipal principal) {
        return principal instanceof GroupedPrincipal it
                ? Stream.concat(Stream.of(it.toString()), it.groups.stream().map(group -> GROUP_TYPE + ":" + group))
                        .toList()
                : List.of(principal.toString());
    }

    /** Returns true if both are the same user, ignoring their groups. */
    public static boolean isSame(KafkaPrincipal one, KafkaPrincipal other) {
        return one.getPrincipalType().equals(other.getPrincipalType())
                && one.getName().equals(other.getName());
    }
}
