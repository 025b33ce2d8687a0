// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.view;

import java.util.LinkedHashMap;
import java.util.List;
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
        fields.put("types", ColumnTypes.labels(definition.types()));
        fields.put("claim", definition.claim().orElse(null));
        fields.put("group", definition.group().orElse(null));
        fields.put("members", definition.members().orElse(null));
        fields.put("staff", definition.staff());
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
        fields.put("fill", fill());
        return fields;
    }

    /** Returns the columns that rows may still lack; none while the leader has not reported that. */
    public List<String> unfilledColumns() {
        return status.columns()
                .map(known -> definition.columns().stream()
                        .filter(it -> !known.filled().contains(it))
                        .toList())
                .orElse(List.of());
    }

    /** Returns true if the leader knows all added columns. A report may be older than the definition. */
    private boolean knowsColumns() {
        return status.columns()
                .filter(it -> it.unfilled().containsAll(unfilledColumns()))
                .isPresent();
    }

    /** Returns the rows that lack an added column. Until the leader has noticed the column, these are all. */
    public long unfilledRows() {
        return knowsColumns() ? status.columns().orElseThrow().unfilledRows() : status.rows();
    }

    /** Returns true if the source has given all its values, and rows still lack a column. */
    public boolean isFillStuck() {
        return knowsColumns() && status.columns().orElseThrow().isStuck();
    }

    /** Returns the progress of the {@link #unfilledColumns}, or null if there are none. */
    public @Nullable Long filledPercent() {
        return unfilledColumns().isEmpty() ? null : 100 * (status.rows() - unfilledRows()) / Math.max(1, status.rows());
    }

    private @Nullable Map<String, @Nullable Object> fill() {
        if (unfilledColumns().isEmpty()) {
            return null;
        }
        ViewStatus.Columns columns = status.columns().orElseThrow();
        Map<String, @Nullable Object> fill = new LinkedHashMap<>();
        fill.put("columns", unfilledColumns());
        fill.put("rowsLeft", unfilledRows());
        fill.put("percent", filledPercent());
        fill.put("stuck", isFillStuck());
        fill.put("cause", knowsColumns() ? present(columns.cause()) : null);
        return fill;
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
