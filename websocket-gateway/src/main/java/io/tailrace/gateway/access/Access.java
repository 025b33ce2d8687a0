// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.access;

import io.vertx.core.Future;
import java.util.Optional;
import javax.net.ssl.SSLSession;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/** Authenticates and authorises users of the gateway by the broker's own rules. Safe from any thread. */
@FunctionalInterface
public interface Access {

    /**
     * Checks a permission without blocking.
     *
     * @param resource the name of the topic or group; {@code kafka-cluster} for the cluster
     */
    boolean allows(KafkaPrincipal principal, String host, AclOperation operation, ResourceType type, String resource);

    /** Whether the principal may do an operation on any resource of a type, existing or not (KIP-679). */
    default boolean allowsOnAny(KafkaPrincipal principal, String host, AclOperation operation, ResourceType type) {
        return allows(principal, host, operation, type, "any");
    }

    /** Returns the principal of a connection's client certificate, or {@code User:ANONYMOUS} if there is none. */
    default KafkaPrincipal holder(SSLSession session) {
        return KafkaPrincipal.ANONYMOUS;
    }

    /** Whether clients must authenticate. */
    default boolean asksWho() {
        return false;
    }

    /** Signs a text with the user's stored credential, so the signature changes with the password. Empty unless all nodes know the user. */
    default Optional<byte[]> seal(String user, byte[] text) {
        return Optional.empty();
    }

    /**
     * Verifies a token of the identity provider; completes at once if the provider's keys are cached. The message of a failure is for the
     * client, and the log has the cause.
     */
    default Future<Bearer> bearer(String token) {
        return Future.failedFuture("tokens of a log-in service are not taken here");
    }

    /** @param untilMs the token's expiry time */
    record Bearer(KafkaPrincipal principal, long untilMs) {}

    /** The identity provider; empty if browsers prompt for a name and password. */
    default Optional<LoginService> loginService() {
        return Optional.empty();
    }

    /** Writes an event to the audit topic, if auditing is on. */
    default void tell(AccessEvent event) {}

    /** Verifies a user's password. It takes milliseconds of CPU, on another thread. */
    default Future<Boolean> knows(String user, String password) {
        return Future.succeededFuture(false);
    }
}
