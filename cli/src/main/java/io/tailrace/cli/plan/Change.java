// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.plan;

import io.tailrace.protocol.owner.ObjectName;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The change of one object.
 *
 * @param before its fields in the cluster
 */
public record Change(
        Action action, ObjectName object, Map<String, String> before, Map<String, String> set, Set<String> unset) {

    /** What happens to the object as a whole. */
    public enum Action {
        CREATE,
        UPDATE,
        DELETE
    }

    public String name() {
        return object.name();
    }

    public Map<String, String> after() {
        Map<String, String> after = new TreeMap<>(before);
        after.putAll(set);
        after.keySet().removeAll(unset);
        return after;
    }

    /** Returns an object's kind and name, as users read them. */
    public static String label(ObjectName object) {
        return object.kind().word() + " "
                + switch (object.kind()) {
                    case RULE -> AccessRule.parse(object.name()).label();
                    case QUOTA -> QuotaHolder.parse(object.name()).label();
                    default -> object.name();
                };
    }

    /** Describes the changes of the fields. */
    public String details() {
        List<String> parts = new ArrayList<>();
        set.forEach((field, value) -> {
            if (object.kind() == ObjectName.Kind.USER) {
                parts.add("new password for " + field);
            } else if (field.equals(Fields.SCHEMA)) {
                parts.add("new version");
            } else {
                parts.add(field + " " + (before.containsKey(field) ? before.get(field) + " -> " : "") + value);
            }
        });
        unset.forEach(field -> parts.add("remove " + field));
        return String.join(", ", parts);
    }
}
