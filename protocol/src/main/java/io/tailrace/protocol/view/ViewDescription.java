// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.view;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A view as commands and admin routes report it. */
public record ViewDescription(ViewDefinition definition, ViewStatus status) {

    /** Returns the fields of its JSON. What is unknown or does not apply is null. */
    public Map<String, @Nullable Object> fields() {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("name", status.name());
        fields.put("source", definition.source());
        fields.put("by", definition.by().orElse(null));
        fields.put("columns", definition.columns());
        fields.put("indexes", definition.indexes());
        fields.put("claim", definition.claim().orElse(null));
        fields.put("group", definition.group().orElse(null));
        fields.put("acceptIncomplete", definition.acceptsIncomplete());
        fields.put("state", status.state().label());
        fields.put("percent", percent());
        fields.put("leader", known(status.leader()));
        fields.put("rows", known(status.rows()));
        fields.put("lagRecords", known(status.lagRecords()));
        fields.put("lagMs", known(status.lagMs()));
        fields.put("storeBytes", known(status.storeBytes()));
        fields.put("unreadableRows", known(status.unreadableRows()));
        fields.put("lastUnreadable", present(status.lastUnreadable()));
        fields.put("cause", present(status.cause()));
        fields.put("remedy", present(status.remedy()));
        fields.put("skip", present(status.skip()));
        return fields;
    }

    /** Returns the progress of the first build, or null at other times and while it is unknown. */
    public @Nullable Long percent() {
        long done = status.doneRecords();
        long left = status.lagRecords();
        if (status.state() != ViewStatus.State.BUILDING || done < 0 || left < 0 || done + left == 0) {
            return null;
        }
        return 100 * done / (done + left);
    }

    private static @Nullable Long known(long number) {
        return number < 0 ? null : number;
    }

    private static @Nullable String present(String text) {
        return text.isEmpty() ? null : text;
    }
}
