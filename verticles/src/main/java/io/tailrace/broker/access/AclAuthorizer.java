// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import io.tailrace.broker.request.Authorizer;
import io.tailrace.cluster.access.Acl;
import io.tailrace.cluster.access.AclTable;
import io.tailrace.cluster.access.AclTable.Verdict;
import io.tailrace.cluster.access.GroupedPrincipal;
import io.tailrace.cluster.metadata.MetadataView;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/** Authorizes requests by the ACLs in the cluster's metadata. A change applies as soon as this node has it, also to open connections. Thread-safe. */
public final class AclAuthorizer implements Authorizer {

    /** The principal type of nodes; no client can log in with it. */
    private static final String NODE = "Node";

    /** @param ownRight the rules for just the one name that others do not reach */
    private record Laid(Set<Acl> acls, AclTable table, AclTable ownRight) {}

    private final MetadataView metadata;
    private final Set<String> superUsers;
    private final boolean openWithoutRule;
    private final String ownRight;
    private volatile Laid laid = new Laid(Set.of(), new AclTable(Set.of()), new AclTable(Set.of()));

    /**
     * @param superUsers may do everything; a group's members are meant by {@code Group:NAME}
     * @param openWithoutRule whether a resource without any rule is open to all users
     * @param ownRight a topic that rules for many names do not open; empty for none
     */
    public AclAuthorizer(
            MetadataView metadata, Set<KafkaPrincipal> superUsers, boolean openWithoutRule, String ownRight) {
        this.metadata = metadata;
        this.superUsers = superUsers.stream().map(KafkaPrincipal::toString).collect(Collectors.toUnmodifiableSet());
        this.openWithoutRule = openWithoutRule;
        this.ownRight = ownRight;
    }

    @Override
    public boolean allows(
            KafkaPrincipal principal, String host, AclOperation operation, ResourceType type, String resource) {
        List<String> names = GroupedPrincipal.namesOf(principal);
        if (mayDoAll(principal, names)) {
            return true;
        }
        Laid rules = laid();
        return (type != ResourceType.TOPIC
                        || !ownRight.equals(resource)
                        || rules.ownRight().decide(names, host, operation, type, resource) == Verdict.ALLOWED)
                && allows(rules.table().decide(names, host, operation, type, resource));
    }

    @Override
    public boolean allowsOnAny(KafkaPrincipal principal, String host, AclOperation operation, ResourceType type) {
        List<String> names = GroupedPrincipal.namesOf(principal);
        return mayDoAll(principal, names) || allows(laid().table().decideForAnyName(names, host, operation, type));
    }

    private boolean mayDoAll(KafkaPrincipal principal, List<String> names) {
        return principal.getPrincipalType().equals(NODE) || names.stream().anyMatch(superUsers::contains);
    }

    private boolean allows(Verdict verdict) {
        return verdict == Verdict.ALLOWED || verdict == Verdict.NO_RULE && openWithoutRule;
    }

    private Laid laid() {
        Set<Acl> now = metadata.image().access().acls();
        Laid known = laid;
        if (known.acls() != now) {
            Set<Acl> own = now.stream()
                    .filter(acl ->
                            acl.pattern() == PatternType.LITERAL && acl.name().equals(ownRight))
                    .collect(Collectors.toSet());
            known = new Laid(now, new AclTable(now), new AclTable(own));
            laid = known;
        }
        return known;
    }
}
