// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway;

import io.netty.handler.ssl.SslContext;
import io.tailrace.gateway.server.Listener;
import io.tailrace.gateway.session.Admission;
import java.util.List;
import java.util.Optional;

/**
 * The gateway's configuration.
 *
 * @param port 0 to let the system choose one
 * @param registryPort a second port that serves only the schema registry; 0 for none
 * @param allowedOrigins other origins that may connect, as browsers write them ({@code https://example.org}); {@code *} for all
 * @param advertisedHosts the node's own names, by which pages may call it
 * @param handshakes how fast each event loop opens WebSockets
 * @param compresses whether records are compressed for clients that offer it
 * @param developmentTopic the topic to which {@code GET /rest/api/producerMsg} writes; if absent, that route does not exist
 * @param tls creates the port's TLS handlers, which must offer HTTP/2 and HTTP/1.1; absent for plain text
 */
public record GatewayConfig(
        int nodeId,
        String host,
        int port,
        int registryPort,
        List<String> allowedOrigins,
        List<String> advertisedHosts,
        Admission.Terms handshakes,
        boolean compresses,
        Optional<String> developmentTopic,
        Optional<SslContext> tls,
        Optional<Listener.BrowserPort> browserPort) {}
