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

/** What the APIs about rules of access have in common. */
final class AclRules {

    private AclRules() {}

    /** Why a request cannot be looked at; NONE if it can. */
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
                ? "No rules of access count here: authorizer.class.name is not set."
                : refusal.message();
    }

    /** What is wrong with a rule to be, as Kafka has it. */
    static Outcome check(Acl acl) {
        if (acl.type() == ResourceType.CLUSTER && !acl.name().equals(Resource.CLUSTER_NAME)) {
            return invalid("The only resource of the type CLUSTER is " + Resource.CLUSTER_NAME + ".");
        }
        if (acl.type() == ResourceType.UNKNOWN
                || acl.type() == ResourceType.ANY
                || acl.name().isEmpty()) {
            return invalid("A rule is about resources of one type, and names them.");
        }
        if (acl.pattern() != PatternType.LITERAL && acl.pattern() != PatternType.PREFIXED) {
            return invalid("The name of a rule is LITERAL or PREFIXED.");
        }
        if (acl.operation() == AclOperation.UNKNOWN || acl.operation() == AclOperation.ANY) {
            return invalid("A rule is about one operation, or ALL.");
        }
        if (acl.permission() != AclPermissionType.ALLOW && acl.permission() != AclPermissionType.DENY) {
            return invalid("A rule allows or denies.");
        }
        if (acl.host().isEmpty()) {
            return invalid("A rule names a host, or * for all.");
        }
        if (acl.host().contains("/")) {
            try {
                CidrUtils.validate(acl.host());
            } catch (IllegalArgumentException none) {
                return invalid(acl.host() + " is no range of addresses such as 10.1.0.0/16.");
            }
        }
        return acl.principal().indexOf(':') > 0 ? Outcome.ok() : invalid("A principal is of the form User:name.");
    }

    private static Outcome invalid(String message) {
        return Outcome.refused(Errors.INVALID_REQUEST, message);
    }
}
