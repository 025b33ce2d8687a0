// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.plan;

import io.tailrace.cli.plan.Change.Action;
import io.tailrace.protocol.owner.ObjectName;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclPermissionType;

/**
 * Orders changes. Additions precede removals, so that a client keeps every right that both files give it. An object is
 * created after those that it needs, and removed before them.
 */
final class Stages {

    private record Stage(ObjectName.Kind kind, int depth, Action action) {}

    private static final Comparator<Stage> CREATION =
            Comparator.comparing(Stage::kind).thenComparing(Stage::depth).thenComparing(Stage::action);

    private final Map<ObjectName, Change> changes = new HashMap<>();
    private final Map<ObjectName, Integer> depths = new HashMap<>();

    private Stages(List<Change> all) {
        all.forEach(change -> changes.put(change.object(), change));
    }

    static List<List<Change>> of(List<Change> changes) {
        Stages stages = new Stages(changes);
        Map<Stage, List<Change>> additions = new TreeMap<>(CREATION);
        Map<Stage, List<Change>> removals = new TreeMap<>(CREATION.reversed());
        for (Change change : changes) {
            Stage stage = new Stage(change.object().kind(), stages.depth(change.object()), change.action());
            (change.action() == Action.DELETE ? removals : additions)
                    .computeIfAbsent(stage, first -> new ArrayList<>())
                    .add(change);
        }
        return Stream.concat(additions.values().stream(), removals.values().stream())
                .toList();
    }

    private int depth(ObjectName object) {
        Change change = changes.get(object);
        if (change == null) {
            return -1;
        }
        if (object.kind() == ObjectName.Kind.RULE) {
            // An ALLOW rule must never exist without the DENY rules that limit it.
            return AccessRule.parse(object.name()).permission() == AclPermissionType.DENY ? 0 : 1;
        }
        Integer known = depths.putIfAbsent(object, 0); // also ends a cycle
        if (known != null) {
            return known;
        }
        int depth = 1
                + Fields.dependencies(object, change.after()).stream()
                        .mapToInt(this::depth)
                        .max()
                        .orElse(-1);
        depths.put(object, depth);
        return depth;
    }
}
