// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.view;

import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The topic configs that make a topic a view of another.
 *
 * @param by the paths of the {@link #roles}, joined by commas
 * @param claim the claim of an OIDC token that names the tenants that it may read, {@linkplain #byRole for each role}
 * @param group the group that such a token must have as well
 * @param acceptsIncomplete whether the view may begin although its source has lost its first records
 * @param acceptsDefaultTenant whether the source is known not to write the default of the tenant's column in place of NULL
 * @param skips for partitions of the source, the offset at which the operator has ordered a halted view to continue
 * @param types by the paths of columns and of their fields; see {@link ColumnTypes}. A column may have none
 * @param members the view that has the tenants of each user, {@linkplain #byRole for each role}
 * @param staff the groups whose tokens may read all tenants
 */
public record ViewDefinition(
        String source,
        Optional<String> by,
        List<String> columns,
        Optional<String> claim,
        Optional<String> group,
        boolean acceptsIncomplete,
        boolean acceptsDefaultTenant,
        Map<Integer, Long> skips,
        Map<String, ColumnType> types,
        Optional<String> members,
        List<String> staff) {

    public static final String PREFIX = "view.";
    public static final String SOURCE = "view.source";
    public static final String BY = "view.by";
    public static final String COLUMNS = "view.columns";
    public static final String TYPES = "view.types";
    public static final String CLAIM = "view.claim";
    public static final String GROUP = "view.group";
    public static final String MEMBERS = "view.members";
    public static final String STAFF = "view.staff";
    public static final String ACCEPT_INCOMPLETE = "view.accept.incomplete";
    public static final String ACCEPT_DEFAULT_TENANT = "view.accept.default.tenant";
    public static final String SKIP = "view.skip";

    /** The configs that open a view to the tokens of a login service. */
    public static final List<String> READERS = List.of(CLAIM, MEMBERS, STAFF);

    /** A config without any effect, which the views of releases 0.7.0 and 0.8.0 can have. */
    public static final String RETIRED_INDEXES = "view.indexes";

    private static final int MAX_COLUMNS = 256;
    private static final int MAX_ROLES = 8;
    private static final int MAX_NAME_LENGTH = 200;

    public static boolean isView(Map<String, String> topicConfigs) {
        return topicConfigs.containsKey(SOURCE);
    }

    /** Returns an immutable copy of stored configs, without the one that the controller would reject as unknown. */
    public static Map<String, String> withoutRetired(Map<String, String> topicConfigs) {
        if (!topicConfigs.containsKey(RETIRED_INDEXES)) {
            return Map.copyOf(topicConfigs);
        }
        Map<String, String> known = new HashMap<>(topicConfigs);
        known.remove(RETIRED_INDEXES);
        return Map.copyOf(known);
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
                text(topicConfigs, CLAIM),
                text(topicConfigs, GROUP),
                Boolean.parseBoolean(text(topicConfigs, ACCEPT_INCOMPLETE).orElse("")),
                Boolean.parseBoolean(text(topicConfigs, ACCEPT_DEFAULT_TENANT).orElse("")),
                parseSkips(list(topicConfigs, SKIP)),
                ColumnTypes.parse(topicConfigs.getOrDefault(TYPES, "")),
                text(topicConfigs, MEMBERS),
                list(topicConfigs, STAFF));
        view.check();
        return Optional.of(view);
    }

    /** Returns the roles in the order of a row's copies; none for a view without tenants. */
    public List<ViewRole> roles() {
        List<List<String>> paths = paths();
        Map<String, String> claims = byRole(CLAIM, claim);
        return paths.stream()
                .map(path ->
                        new ViewRole(path, Optional.ofNullable(claims.get(ViewRole.nameOf(path))), paths.size() == 1))
                .toList();
    }

    /** Returns an entry for each role whose parties come from a view. */
    public List<ViewMembers> memberships() {
        Map<String, String> views = byRole(MEMBERS, members);
        return views.isEmpty()
                ? List.of()
                : roles().stream()
                        .filter(role -> views.containsKey(role.name()))
                        .map(role -> ViewMembers.parse(role, views.getOrDefault(role.name(), "")))
                        .toList();
    }

    /** Returns true if a row can have several parties, and so several records. */
    public boolean hasParties() {
        return by.isPresent() && (by.get().contains(",") || by.get().contains(ViewRole.EACH));
    }

    /**
     * Parses a config that has a value for each role. It is a list of {@code ROLE=VALUE}, or the bare value if there is only
     * one role. One value never serves several roles, because their parties may be numbered alike.
     *
     * @return the values by the names of their roles
     */
    public Map<String, String> byRole(String key, Optional<String> text) {
        List<String> names = paths().stream().map(ViewRole::nameOf).toList();
        if (text.isEmpty() || names.isEmpty()) {
            return Map.of();
        }
        if (names.size() == 1 && !text.get().startsWith(names.get(0) + "=")) {
            return Map.of(names.get(0), text.get());
        }
        Map<String, String> values = new LinkedHashMap<>();
        for (String entry : text.get().split(",", -1)) {
            String[] parts = entry.split("=", 2);
            if (parts.length < 2 || !names.contains(parts[0].trim()) || parts[1].isBlank()) {
                throw new IllegalArgumentException(key + " has '" + entry + "'. With several roles, it lists ROLE=VALUE"
                        + " for any of " + String.join(", ", names) + ".");
            }
            require(values.put(parts[0].trim(), parts[1].trim()) == null, key + " names a role twice.");
        }
        return values;
    }

    private List<List<String>> paths() {
        return by.isEmpty()
                ? List.of()
                : Arrays.stream(by.get().split(",", -1))
                        .map(path -> List.of(path.trim().split("\\.", -1)))
                        .toList();
    }

    /** Returns true if both definitions give the same rows under the same keys, so that they differ at most in their columns. */
    public boolean hasSameRows(ViewDefinition other) {
        return source.equals(other.source) && paths().equals(other.paths());
    }

    /** Returns the configs that decide about this view's rows, with other columns. They serve for a preview. */
    public Map<String, String> configsOfRows(String otherColumns) {
        Map<String, String> configs = new HashMap<>(Map.of(SOURCE, source, COLUMNS, otherColumns));
        by.ifPresent(paths -> configs.put(BY, paths));
        configs.put(ACCEPT_INCOMPLETE, Boolean.toString(acceptsIncomplete));
        configs.put(ACCEPT_DEFAULT_TENANT, Boolean.toString(acceptsDefaultTenant));
        return configs;
    }

    /** Returns the columns that an earlier definition lacks. */
    public List<String> columnsAddedTo(ViewDefinition earlier) {
        return columns.stream().filter(it -> !earlier.columns.contains(it)).toList();
    }

    private void check() {
        require(
                !columns.isEmpty() && columns.size() <= MAX_COLUMNS,
                COLUMNS + " must list 1 to " + MAX_COLUMNS + " columns.");
        columns.forEach(column -> checkColumn(COLUMNS, column));
        checkRoles();
        ColumnTypes.check(types, columns);
        require(
                claim.isEmpty() || by.isPresent(),
                CLAIM + " needs " + BY + ", the column that the claim is compared with.");
        require(
                members.isEmpty() || !memberships().isEmpty(),
                MEMBERS + " needs " + BY + ", the column that the memberships are compared with.");
        require(
                group.isEmpty() || claim.isPresent() || members.isPresent(),
                GROUP + " needs " + CLAIM + " or " + MEMBERS + ".");
        require(!staff.contains(""), STAFF + " has an empty group.");
    }

    private void checkRoles() {
        List<List<String>> paths = paths();
        require(paths.size() <= MAX_ROLES, BY + " may list at most " + MAX_ROLES + " columns.");
        for (List<String> path : paths) {
            String text = String.join(".", path);
            if (text.length() > MAX_NAME_LENGTH
                    || path.get(0).equals(ViewRole.EACH)
                    || path.stream().anyMatch(it -> it.isEmpty() || (it.length() > 1 && it.contains(ViewRole.EACH)))
                    || (paths.size() > 1 && text.contains("="))) {
                throw new IllegalArgumentException(BY + " has '" + text + "', which is not a path such as tenant_id,"
                        + " address.depot or watchers.* of at most " + MAX_NAME_LENGTH + " characters.");
            }
            if (hasParties() && !columns.contains(path.get(0))) {
                throw new IllegalArgumentException(COLUMNS + " must list " + path.get(0) + ", because a row with"
                        + " several parties names them all, so that each reader gets it once.");
            }
        }
        require(paths.stream().map(ViewRole::nameOf).distinct().count() == paths.size(), BY + " names a column twice.");
        byRole(CLAIM, claim);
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
