// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.access;

import java.util.Comparator;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/**
 * One rule that allows or denies a principal an operation on resources of a name (KIP-11, KIP-290).
 *
 * @param pattern LITERAL (where the name {@code *} stands for all) or PREFIXED
 * @param principal as {@code User:alice}; {@code User:*} matches all users
 * @param host an address, a range of them such as {@code 10.1.0.0/16}, or {@code *}
 */
public record Acl(
        ResourceType type,
        PatternType pattern,
        String name,
        String principal,
        String host,
        AclOperation operation,
        AclPermissionType permission) {

    /** A total order that is the same on every node. */
    public static final Comparator<Acl> ORDER = Comparator.comparing(Acl::type)
            .thenComparing(Acl::name)
            .thenComparing(Acl::pattern)
            .thenComparing(Acl::principal)
            .thenComparing(Acl::host)
            .thenComparing(Acl::operation)
            .thenComparing(Acl::permission);

    public static Acl of(AclBinding binding) {
        ResourcePattern resource = binding.pattern();
        AccessControlEntry entry = binding.entry();
        return new Acl(
                resource.resourceType(),
                resource.patternType(),
                resource.name(),
                entry.principal(),
                entry.host(),
                entry.operation(),
                entry.permissionType());
    }

    /** Converts this rule to Kafka's class. */
    public AclBinding binding() {
        return new AclBinding(
                new ResourcePattern(type, name, pattern),
                new AccessControlEntry(principal, host, operation, permission));
    }
}
