// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group;

import io.tailrace.cluster.coordinator.JournaledMap;
import io.tailrace.cluster.coordinator.UndoJournal;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** All groups of one partition by id. Groups of different kinds share one namespace. */
public final class GroupTable {

    /** The estimated heap size of a group without members and offsets, including its empty offset map. */
    private static final int GROUP_BYTES = 800;

    private final UndoJournal journal;
    private final JournaledMap<String, Group> groups;

    public GroupTable(UndoJournal journal) {
        this.journal = journal;
        this.groups = new JournaledMap<>(journal, (groupId, group) -> GROUP_BYTES + 2L * groupId.length());
    }

    /** Returns the undo log in which the groups record each change, so that a failed write can be rolled back. */
    public UndoJournal journal() {
        return journal;
    }

    public @Nullable Group get(String groupId) {
        return groups.get(groupId);
    }

    /** Returns the group with this id if it has the given class. */
    public <G extends Group> Optional<G> find(String groupId, Class<G> kind) {
        Group group = groups.get(groupId);
        return kind.isInstance(group) ? Optional.of(kind.cast(group)) : Optional.empty();
    }

    /**
     * Returns the group that a replayed record belongs to, and creates it if needed. After compaction any record of a
     * group may come first. The new group replaces a group of another kind with the same id.
     */
    public <G extends Group> G findOrCreate(String groupId, Class<G> kind, Function<String, G> made) {
        return find(groupId, kind).orElseGet(() -> {
            G group = made.apply(groupId);
            put(group);
            return group;
        });
    }

    /** Adds or replaces a group. The change is rolled back if its write fails. */
    public void put(Group group) {
        groups.put(group.groupId(), group);
    }

    public void remove(String groupId) {
        groups.remove(groupId);
    }

    /** Returns an unordered view, which is valid until the next change. */
    Collection<Group> all() {
        return groups.values();
    }

    /** Returns a copy, sorted by group id. */
    public List<Group> sorted() {
        return groups.values().stream()
                .sorted(Comparator.comparing(Group::groupId))
                .toList();
    }

    public int size() {
        return groups.size();
    }
}
