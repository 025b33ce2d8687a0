// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway;

import io.tailrace.gateway.session.Admission;
import io.vertx.core.net.ServerSSLOptions;
import java.util.List;
import java.util.Optional;

/**
 * What an operator can say about the gateway.
 *
 * @param port 0 to let the system choose one
 * @param registryPort a second port, for the schema registry alone; 0 for none
 * @param allowedOrigins pages of which other origins may connect, as browsers write them ({@code https://example.org}); {@code *} for all
 * @param handshakes how fast each event loop opens WebSockets
 * @param compresses whether records are compressed for clients that want it
 * @param developmentTopic where {@code GET /rest/api/producerMsg} writes; without it there is no such address
 * @param tls how the port encrypts; absent if it does not
 */
public record GatewayConfig(
        int nodeId,
        String host,
        int port,
        int registryPort,
        List<String> allowedOrigins,
        Admission.Terms handshakes,
        boolean compresses,
        Optional<String> developmentTopic,
        Optional<ServerSSLOptions> tls) {}
