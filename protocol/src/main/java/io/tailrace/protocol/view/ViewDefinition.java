// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.view;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The topic configs that make a topic a view of another.
 *
 * @param by the column that names a row's tenant
 * @param claim the claim of an OIDC token that names the tenants that it may read
 * @param group the group that such a token must have as well
 * @param acceptsIncomplete whether the view may begin although its source has lost its first records
 * @param acceptsDefaultTenant whether the source is known not to write the default of the tenant's column in place of NULL
 * @param skips for partitions of the source, the offset at which the operator has ordered a halted view to continue
 */
public record ViewDefinition(
        String source,
        Optional<String> by,
        List<String> columns,
        List<String> indexes,
        Optional<String> claim,
        Optional<String> group,
        boolean acceptsIncomplete,
        boolean acceptsDefaultTenant,
        Map<Integer, Long> skips) {

    public static final String PREFIX = "view.";
    public static final String SOURCE = "view.source";
    public static final String BY = "view.by";
    public static final String COLUMNS = "view.columns";
    public static final String INDEXES = "view.indexes";
    public static final String CLAIM = "view.claim";
    public static final String GROUP = "view.group";
    public static final String ACCEPT_INCOMPLETE = "view.accept.incomplete";
    public static final String ACCEPT_DEFAULT_TENANT = "view.accept.default.tenant";
    public static final String SKIP = "view.skip";

    private static final int MAX_COLUMNS = 256;
    private static final int MAX_INDEXES = 8;
    private static final int MAX_NAME_LENGTH = 200;

    public static boolean isView(Map<String, String> topicConfigs) {
        return topicConfigs.containsKey(SOURCE);
    }

    /**
     * Returns empty for a topic that is not a view.
     *
     * @throws IllegalArgumentException with a message for the user; never for configs that the controller has accepted
     */
    public static Optional<ViewDefinition> of(Map<String, String> topicConfigs) {
        if (!isView(topicConfigs)) {
            return Optional.empty();
        }
        ViewDefinition view = new ViewDefinition(
                text(topicConfigs, SOURCE).orElseThrow(),
                text(topicConfigs, BY),
                list(topicConfigs, COLUMNS),
                list(topicConfigs, INDEXES),
                text(topicConfigs, CLAIM),
                text(topicConfigs, GROUP),
                Boolean.parseBoolean(text(topicConfigs, ACCEPT_INCOMPLETE).orElse("")),
                Boolean.parseBoolean(text(topicConfigs, ACCEPT_DEFAULT_TENANT).orElse("")),
                parseSkips(list(topicConfigs, SKIP)));
        view.check();
        return Optional.of(view);
    }

    /** Returns true if both definitions give the same records, so that one may replace the other. */
    public boolean hasSameRows(ViewDefinition other) {
        return source.equals(other.source)
                && by.equals(other.by)
                && Set.copyOf(columns).equals(Set.copyOf(other.columns));
    }

    private void check() {
        require(
                !columns.isEmpty() && columns.size() <= MAX_COLUMNS,
                COLUMNS + " must list 1 to " + MAX_COLUMNS + " columns.");
        columns.forEach(column -> checkColumn(COLUMNS, column));
        by.ifPresent(column -> checkColumn(BY, column));
        require(indexes.size() <= MAX_INDEXES, INDEXES + " may list at most " + MAX_INDEXES + " columns.");
        for (String index : indexes) {
            require(columns.contains(index), INDEXES + " has '" + index + "', which is not in " + COLUMNS + ".");
        }
        require(
                claim.isEmpty() || by.isPresent(),
                CLAIM + " needs " + BY + ", the column that the claim is compared with.");
        require(group.isEmpty() || claim.isPresent(), GROUP + " needs " + CLAIM + ".");
    }

    /** Filters and orders read a dot as a step of a path, and an asterisk as a wildcard. */
    private static void checkColumn(String key, String column) {
        require(
                !column.isEmpty()
                        && column.length() <= MAX_NAME_LENGTH
                        && column.chars().noneMatch(it -> it == '.' || it == '*' || it == ','),
                key + " has '" + column + "'. A column is one top-level field, whose name has 1 to " + MAX_NAME_LENGTH
                        + " characters and no dot, comma or asterisk.");
    }

    /** An empty value is rejected, because an unset variable in a script must not widen the access. */
    private static Optional<String> text(Map<String, String> configs, String key) {
        Optional<String> text = Optional.ofNullable(configs.get(key)).map(String::trim);
        require(text.filter(String::isEmpty).isEmpty(), key + " must not be empty.");
        return text;
    }

    private static List<String> list(Map<String, String> configs, String key) {
        String text = configs.getOrDefault(key, "").trim();
        return text.isEmpty()
                ? List.of()
                : Arrays.stream(text.split(",", -1))
                        .map(String::trim)
                        .distinct()
                        .toList();
    }

    private static Map<Integer, Long> parseSkips(List<String> places) {
        Map<Integer, Long> skips = new HashMap<>();
        for (String place : places) {
            require(place.matches("\\d{1,9}:\\d{1,18}"), SKIP + " has '" + place + "', which is not PARTITION:OFFSET.");
            String[] numbers = place.split(":", -1);
            skips.put(Integer.valueOf(numbers[0]), Long.valueOf(numbers[1]));
        }
        return Map.copyOf(skips);
    }

    private static void require(boolean holds, String message) {
        if (!holds) {
            throw new IllegalArgumentException(message);
        }
    }
}
