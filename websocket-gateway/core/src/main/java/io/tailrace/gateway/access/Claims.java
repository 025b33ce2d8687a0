// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.access;

import io.tailrace.gateway.session.KeyScope;
import java.util.Set;

/** What the token of a login service opens besides the ACLs of its user. Only the gateway knows it, so Kafka's protocol gains nothing. */
@FunctionalInterface
public interface Claims {

    KeyScope NO_KEYS = new KeyScope(Set.of(), Set.of());

    /** Those of a client without such a token. */
    Claims NONE = (host, topic) -> NO_KEYS;

    /** Returns the keys that a view lets the token read; none for any other topic. It does not block. */
    KeyScope keys(String host, String topic);
}
