// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.relay;

import io.tailrace.cluster.metadata.SharedAddress;
import java.util.Optional;

/** The settings of a listener that reads the PROXY protocol, relays connections, or both. */
public record Routing(Optional<ProxyHeader.Rules> proxy, Optional<SharedAddress> shared, RelayNetwork network) {}
