// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.access;

import io.tailrace.gateway.session.KeyScope;
import java.util.Set;

/** The access that an OIDC token grants in addition to its user's ACLs. It applies only at the gateway, and never to Kafka's protocol. */
@FunctionalInterface
public interface Claims {

    KeyScope NO_KEYS = new KeyScope(Set.of(), Set.of());

    /** The claims of a client without such a token. */
    Claims NONE = (host, topic) -> NO_KEYS;

    /** Returns the keys that a view lets the token read; none for any other topic. It does not block. */
    KeyScope keys(String host, String topic);

    /** Returns the estimated heap, which a connection or stream that keeps the claims must charge. */
    default int heapBytes() {
        return 0;
    }
}
