// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.access;

import io.tailrace.broker.api.Permissions;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.access.Acl;
import io.tailrace.cluster.metadata.Outcome;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.server.authorizer.internals.CidrUtils;

/** The checks that the ACL APIs share. */
final class AclChecks {

    private AclChecks() {}

    /** Returns the error if ACLs are disabled or the client is not authorized, otherwise NONE. */
    static Errors refusal(boolean hasRules, Authorizer authorizer, RequestContext context, AclOperation operation) {
        if (!hasRules) {
            return Errors.SECURITY_DISABLED;
        }
        return new Permissions(authorizer, context).onCluster(operation)
                ? Errors.NONE
                : Errors.CLUSTER_AUTHORIZATION_FAILED;
    }

    static String message(Errors refusal) {
        return refusal == Errors.SECURITY_DISABLED
                ? "ACLs are disabled: authorizer.class.name is not set."
                : refusal.message();
    }

    /** Validates a new ACL, with Kafka's rules. */
    static Outcome check(Acl acl) {
        if (acl.type() == ResourceType.CLUSTER && !acl.name().equals(Resource.CLUSTER_NAME)) {
            return invalid("The only resource of the type CLUSTER is " + Resource.CLUSTER_NAME + ".");
        }
        if (acl.type() == ResourceType.UNKNOWN
                || acl.type() == ResourceType.ANY
                || acl.name().isEmpty()) {
            return invalid("An ACL needs a resource type and a resource name.");
        }
        if (acl.pattern() != PatternType.LITERAL && acl.pattern() != PatternType.PREFIXED) {
            return invalid("The pattern type of an ACL must be LITERAL or PREFIXED.");
        }
        if (acl.operation() == AclOperation.UNKNOWN || acl.operation() == AclOperation.ANY) {
            return invalid("An ACL needs one operation, or ALL.");
        }
        if (acl.permission() != AclPermissionType.ALLOW && acl.permission() != AclPermissionType.DENY) {
            return invalid("The permission type of an ACL must be ALLOW or DENY.");
        }
        if (acl.host().isEmpty()) {
            return invalid("An ACL needs a host, or * for all hosts.");
        }
        if (acl.host().contains("/")) {
            try {
                CidrUtils.validate(acl.host());
            } catch (IllegalArgumentException none) {
                return invalid(acl.host() + " is not an address range such as 10.1.0.0/16.");
            }
        }
        return acl.principal().indexOf(':') > 0 ? Outcome.ok() : invalid("A principal must have the form User:name.");
    }

    private static Outcome invalid(String message) {
        return Outcome.refused(Errors.INVALID_REQUEST, message);
    }
}
