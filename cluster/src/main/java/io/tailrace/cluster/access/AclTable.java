// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.access;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.server.authorizer.internals.CidrUtils;

/**
 * Access rules (ACLs), indexed for checking every request. A check reads only the rules of its resource. Immutable.
 *
 * <p>Decides as Kafka's own authorizer: one DENY outweighs all; READ, WRITE, DELETE and ALTER allow DESCRIBE with them,
 * ALTER_CONFIGS allows DESCRIBE_CONFIGS.
 */
public final class AclTable {

    /** The result of an authorization check. */
    public enum Verdict {
        ALLOWED,
        DENIED,

        /** There are rules for the resource, and none allows it. */
        NOT_ALLOWED,

        /** There is no rule for the resource at all. */
        NO_RULE
    }

    private static final String ANY_USER = KafkaPrincipal.USER_TYPE + ":*";
    private static final String ANY_HOST = "*";

    private static final Map<AclOperation, Set<AclOperation>> IMPLIED_BY = Map.of(
            AclOperation.DESCRIBE,
            Set.of(AclOperation.READ, AclOperation.WRITE, AclOperation.DELETE, AclOperation.ALTER),
            AclOperation.DESCRIBE_CONFIGS,
            Set.of(AclOperation.ALTER_CONFIGS));

    private final Map<ResourceType, Map<String, List<Acl>>> literal = new EnumMap<>(ResourceType.class);
    private final Map<ResourceType, NavigableMap<String, List<Acl>>> prefixed = new EnumMap<>(ResourceType.class);

    public AclTable(Set<Acl> acls) {
        for (Acl acl : acls) {
            Map<String, List<Acl>> named = acl.pattern() == PatternType.PREFIXED
                    ? prefixed.computeIfAbsent(acl.type(), first -> new TreeMap<>())
                    : literal.computeIfAbsent(acl.type(), first -> new HashMap<>());
            named.computeIfAbsent(acl.name(), first -> new ArrayList<>()).add(acl);
        }
    }

    /** An operation that a user attempts. */
    private record Attempt(List<String> principals, String host, AclOperation operation) {

        boolean isDeniedBy(Acl rule) {
            return rule.permission() == AclPermissionType.DENY
                    && matchesPrincipalAndHost(rule)
                    && isCoveredBy(rule.operation());
        }

        boolean isAllowedBy(Acl rule) {
            return rule.permission() == AclPermissionType.ALLOW
                    && matchesPrincipalAndHost(rule)
                    && (isCoveredBy(rule.operation())
                            || IMPLIED_BY.getOrDefault(operation, Set.of()).contains(rule.operation()));
        }

        private boolean matchesPrincipalAndHost(Acl rule) {
            return (principals.contains(rule.principal()) || rule.principal().equals(ANY_USER))
                    && (rule.host().equals(host)
                            || rule.host().equals(ANY_HOST)
                            || CidrUtils.isInRange(host, rule.host()));
        }

        private boolean isCoveredBy(AclOperation ruled) {
            return ruled == operation || ruled == AclOperation.ALL;
        }
    }

    /**
     * @param principals the user, as {@code User:alice}, and its groups, as {@code Group:staff}
     * @param host the address that the request came from
     */
    public Verdict decide(
            List<String> principals, String host, AclOperation operation, ResourceType type, String resourceName) {
        List<Acl> rules = rulesOf(type, resourceName);
        if (rules.isEmpty()) {
            return Verdict.NO_RULE;
        }
        Attempt attempt = new Attempt(principals, host, operation);
        if (rules.stream().anyMatch(attempt::isDeniedBy)) {
            return Verdict.DENIED;
        }
        return rules.stream().anyMatch(attempt::isAllowedBy) ? Verdict.ALLOWED : Verdict.NOT_ALLOWED;
    }

    /**
     * Returns the most permissive result of {@link #decide} over all possible resource names, existing or not
     * (KIP-679).
     *
     * @param principals the user, as {@code User:alice}, and its groups, as {@code Group:staff}
     * @param host the address that the request came from
     */
    public Verdict decideForAnyName(List<String> principals, String host, AclOperation operation, ResourceType type) {
        Attempt attempt = new Attempt(principals, host, operation);
        List<Acl> forAll =
                literal.getOrDefault(type, Map.of()).getOrDefault(ResourcePattern.WILDCARD_RESOURCE, List.of());
        if (forAll.stream().anyMatch(attempt::isDeniedBy)) {
            return Verdict.DENIED;
        }
        // An ALLOW for the wildcard name is enough: DENY rules for specific names or prefixes cannot cover every
        // possible name.
        if (forAll.stream().anyMatch(attempt::isAllowedBy)
                || allowsOneName(attempt, type)
                || allowsOnePrefix(attempt, type)) {
            return Verdict.ALLOWED;
        }
        return forAll.isEmpty() ? Verdict.NO_RULE : Verdict.NOT_ALLOWED;
    }

    private boolean allowsOneName(Attempt attempt, ResourceType type) {
        return literal.getOrDefault(type, Map.of()).entrySet().stream()
                .anyMatch(named -> named.getValue().stream().anyMatch(attempt::isAllowedBy)
                        && rulesOf(type, named.getKey()).stream().noneMatch(attempt::isDeniedBy));
    }

    private boolean allowsOnePrefix(Attempt attempt, ResourceType type) {
        return prefixed.getOrDefault(type, Collections.emptyNavigableMap()).entrySet().stream()
                .anyMatch(named -> named.getValue().stream().anyMatch(attempt::isAllowedBy)
                        && prefixRulesOf(type, named.getKey()).stream().noneMatch(attempt::isDeniedBy));
    }

    private List<Acl> rulesOf(ResourceType type, String name) {
        Map<String, List<Acl>> exact = literal.getOrDefault(type, Map.of());
        List<Acl> rules = new ArrayList<>(exact.getOrDefault(name, List.of()));
        if (!name.equals(ResourcePattern.WILDCARD_RESOURCE)) {
            rules.addAll(exact.getOrDefault(ResourcePattern.WILDCARD_RESOURCE, List.of()));
        }
        rules.addAll(prefixRulesOf(type, name));
        return rules;
    }

    private List<Acl> prefixRulesOf(ResourceType type, String name) {
        List<Acl> rules = new ArrayList<>();
        NavigableMap<String, List<Acl>> prefixes = prefixed.get(type);
        if (prefixes != null) {
            // Walk the sorted prefixes backwards, because all prefixes of a name sort before it. When an entry is not a
            // prefix of the name, jump to the longest prefix that the two have in common.
            Map.Entry<String, List<Acl>> next = prefixes.floorEntry(name);
            while (next != null) {
                if (name.startsWith(next.getKey())) {
                    rules.addAll(next.getValue());
                    next = prefixes.lowerEntry(next.getKey());
                } else {
                    next = prefixes.floorEntry(name.substring(0, common(name, next.getKey())));
                }
            }
        }
        return rules;
    }

    private static int common(String a, String b) {
        int length = 0;
        while (length < a.length() && length < b.length() && a.charAt(length) == b.charAt(length)) {
            length++;
        }
        return length;
    }
}
