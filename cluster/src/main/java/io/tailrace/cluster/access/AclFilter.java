// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.access;

import java.util.Optional;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Selects ACLs, like {@link AclBindingFilter}. ANY and empty fields match everything.
 *
 * @param pattern MATCH selects all rules that apply to a resource with that name
 */
public record AclFilter(
        ResourceType type,
        PatternType pattern,
        Optional<String> name,
        Optional<String> principal,
        Optional<String> host,
        AclOperation operation,
        AclPermissionType permission) {

    public boolean matches(Acl acl) {
        return new AclBindingFilter(
                        new ResourcePatternFilter(type, name.orElse(null), pattern),
                        new AccessControlEntryFilter(principal.orElse(null), host.orElse(null), operation, permission))
                .matches(acl.binding());
    }
}
