// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.access;

import io.tailrace.gateway.session.Filter;
import io.tailrace.gateway.session.KeyScope;
import io.vertx.core.net.SocketAddress;
import java.util.Optional;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;

/**
 * Who is at the other end, and what it may do.
 *
 * @param token of this cluster by which it came; empty if it logged in, or did not have to
 * @param untilMs when its token ends, whoever made that; {@link #FOREVER} without one
 * @param name that the client has chosen for itself; empty if it has not
 */
public record Visitor(
        KafkaPrincipal principal, String host, Access access, Optional<Token> token, long untilMs, String name) {

    public static final long FOREVER = Long.MAX_VALUE;

    /** One without a name. */
    public Visitor(KafkaPrincipal principal, String host, Access access, Optional<Token> token, long untilMs) {
        this(principal, host, access, token, untilMs, "");
    }

    /** One who did not come by a token. */
    public Visitor(KafkaPrincipal principal, String host, Access access) {
        this(principal, host, access, Optional.empty(), FOREVER);
    }

    public static Visitor of(KafkaPrincipal principal, SocketAddress remote, Access access) {
        String host = remote.hostAddress();
        return new Visitor(principal, host == null ? "" : host, access);
    }

    /** The bearer of a token; empty if it is not one of this cluster. */
    public static Optional<Visitor> bearing(String sealed, String host, Access access) {
        return Token.open(sealed, access)
                .map(token -> new Visitor(
                        new KafkaPrincipal(KafkaPrincipal.USER_TYPE, token.user()),
                        host,
                        access,
                        Optional.of(token),
                        token.untilMs()));
    }

    /** Whether this is a token of the cluster that names keys or data. */
    public static boolean isLimited(String sealed, Access access) {
        return Token.open(sealed, access)
                .filter(token -> token.keys() != null || !token.data().equals(Token.NO_DATA))
                .isPresent();
    }

    /** The same with a name. */
    public Visitor named(String chosen) {
        return new Visitor(principal, host, access, token, untilMs, chosen);
    }

    /** As operators see it among the members of a group: its name, else the user's; empty for neither. */
    public String clientId() {
        return name.isEmpty() ? user() : name;
    }

    /** The keys of the records that the visitor may read and write; null for all records. */
    public @Nullable KeyScope keys() {
        return token.map(Token::keys).orElse(null);
    }

    /** What a filter may show the visitor; null if it asks for other keys only, and the audit gets that. */
    public @Nullable Filter narrowed(Filter filter, String topic) {
        KeyScope keys = keys();
        Filter narrowed = keys == null ? filter : filter.within(keys);
        if (narrowed == null) {
            access.tell(AccessEvent.refusal(this, AclOperation.READ.name(), ResourceType.TOPIC.name(), topic));
        }
        return narrowed;
    }

    /** Why the visitor may not write a record with this key; null if it may. The audit gets refusals. */
    public @Nullable String refusalToWrite(byte @Nullable [] key, String topic) {
        KeyScope keys = keys();
        if (keys == null || keys.contains(key)) {
            return null;
        }
        access.tell(AccessEvent.refusal(this, AclOperation.WRITE.name(), ResourceType.TOPIC.name(), topic));
        return key == null
                ? "the token opens some keys only, and the record has none"
                : "the token does not open the key of this record";
    }

    /** The name of the user; empty without a login. */
    public String user() {
        return principal.equals(KafkaPrincipal.ANONYMOUS) ? "" : principal.getName();
    }

    /** Whether a token's time is over. */
    public boolean isOver(long nowMs) {
        return untilMs <= nowMs;
    }

    /** On a topic. */
    public boolean may(AclOperation operation, String topic) {
        return may(operation, ResourceType.TOPIC, topic);
    }

    public boolean mayOnCluster(AclOperation operation) {
        return may(operation, ResourceType.CLUSTER, Resource.CLUSTER_NAME);
    }

    /** Refusals are told to the audit. */
    public boolean may(AclOperation operation, ResourceType type, String name) {
        boolean may = has(operation, type, name);
        if (!may) {
            access.tell(AccessEvent.refusal(this, operation.name(), type.name(), name));
        }
        return may;
    }

    /** As {@link #may(AclOperation, String)}, where a no refuses nothing: what somebody may not see is left out of a list. */
    public boolean sees(String topic) {
        return has(AclOperation.DESCRIBE, ResourceType.TOPIC, topic);
    }

    /** The same for the cluster as a whole, of which pages ask every few seconds. */
    public boolean seesCluster() {
        return has(AclOperation.DESCRIBE, ResourceType.CLUSTER, Resource.CLUSTER_NAME);
    }

    /** Whether the visitor may change the rules of access, and so could read everything. */
    public boolean administers() {
        return has(AclOperation.ALTER, ResourceType.CLUSTER, Resource.CLUSTER_NAME);
    }

    private boolean has(AclOperation operation, ResourceType type, String name) {
        return token.map(it -> it.covers(operation, type, name)).orElse(true)
                && access.allows(principal, host, operation, type, name);
    }
}
