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
     * Answers at once.
     *
     * @param resource name of the topic or group; {@code kafka-cluster} for the cluster
     */
    boolean allows(KafkaPrincipal principal, String host, AclOperation operation, ResourceType type, String resource);

    /** Whether the principal may do an operation on any resource of a type, existing or not (KIP-679). */
    default boolean allowsOnAny(KafkaPrincipal principal, String host, AclOperation operation, ResourceType type) {
        return allows(principal, host, operation, type, "any");
    }

    /** Who shows the certificate of a connection; everybody without one is {@code User:ANONYMOUS}. */
    default KafkaPrincipal holder(SSLSession session) {
        return KafkaPrincipal.ANONYMOUS;
    }

    /** Whether visitors have to say who they are. */
    default boolean asksWho() {
        return false;
    }

    /**
     * A code over a text that only the cluster can make: with what it keeps of the user's password, and so another after that has changed. Empty if not every node of the
     * cluster knows the user.
     */
    default Optional<byte[]> seal(String user, byte[] text) {
        return Optional.empty();
    }

    /** Who has a token of the company's log-in service; fails with words for the visitor, the log has the cause. At once if the service's keys are known. */
    default Future<Bearer> bearer(String token) {
        return Future.failedFuture("tokens of a log-in service are not taken here");
    }

    /** @param untilMs when the token ends */
    record Bearer(KafkaPrincipal principal, long untilMs) {}

    /** Where browsers log in; empty if they ask for a name and a password themselves. */
    default Optional<LoginService> loginService() {
        return Optional.empty();
    }

    /** Has it written to the audit topic, if there is one. */
    default void tell(AccessEvent event) {}

    /** Whether this is the password of that user. Takes milliseconds of CPU, on another thread. */
    default Future<Boolean> knows(String user, String password) {
        return Future.succeededFuture(false);
    }
}
