// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.login;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.gateway.access.Access;
import io.tailrace.gateway.access.Basis;
import io.tailrace.gateway.access.Logout;
import io.vertx.core.Future;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.junit.jupiter.api.Test;

/** A password is hashed once for each stored credential, and never outlives it. */
final class PasswordCacheTest {

    private final Users users = new Users();
    private final PasswordCache cache = new PasswordCache(users);

    @Test
    void anUnchangedPasswordIsHashedOnce() {
        assertThat(accepts("ann:first")).isTrue();
        assertThat(accepts("ann:first")).isTrue();
        assertThat(users.hashes).isOne();
    }

    @Test
    void eachWrongPasswordIsHashedAndRejected() {
        assertThat(accepts("ann:first")).isTrue();
        assertThat(accepts("ann:wrong")).isFalse();
        assertThat(accepts("ann:wrong")).isFalse();
        assertThat(users.hashes).isEqualTo(3);
    }

    @Test
    void aChangedOrDeletedPasswordIsRejected() {
        assertThat(accepts("ann:first")).isTrue();
        users.passwords.put("ann", "second");
        assertThat(accepts("ann:first")).isFalse();
        assertThat(accepts("ann:second")).isTrue();
        users.passwords.clear();
        assertThat(accepts("ann:second")).isFalse();
    }

    @Test
    void aRecentlyVerifiedPasswordIsNotTrustedAfterItsChange() {
        String credentials = Base64.getEncoder().encodeToString("ann:first".getBytes(UTF_8));
        assertThat(accepts("ann:first")).isTrue();
        users.passwords.put("ann", "second");
        assertThat(cache.trusted(credentials)).isNull();
    }

    @Test
    void aPasswordThatIsSetDuringItsCheckDoesNotMatchTheFormerCredential() {
        users.beforeHash = () -> users.passwords.put("ann", "second");
        assertThat(accepts("ann:second")).isTrue();
        users.beforeHash = () -> {};
        users.passwords.put("ann", "first");
        assertThat(accepts("ann:second")).isFalse();
    }

    private boolean accepts(String pair) {
        return cache.verify(Base64.getEncoder().encodeToString(pair.getBytes(UTF_8)))
                .succeeded();
    }

    private static final class Users implements Access {
        private final Map<String, String> passwords = new HashMap<>(Map.of("ann", "first"));

        private Runnable beforeHash = () -> {};
        private int hashes;

        @Override
        public boolean allows(
                KafkaPrincipal user, String host, AclOperation operation, ResourceType type, String name) {
            return true;
        }

        @Override
        public Basis password(String user) {
            String present = passwords.get(user);
            return () -> present != null && present.equals(passwords.get(user)) ? null : Logout.ACCOUNT_CHANGED;
        }

        @Override
        public Future<Boolean> verifyPassword(String user, String password) {
            beforeHash.run();
            hashes++;
            return Future.succeededFuture(password.equals(passwords.get(user)));
        }
    }
}
