// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tls;

import io.netty.handler.ssl.ClientAuth;
import io.tailrace.protocol.tls.TlsStores;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;

/**
 * The TLS settings of a port.
 *
 * @param trusted the trusted certificates; absent for the JVM's defaults
 * @param verifiesForeignKeys true if peers present certificates that no node has generated, whose keys may be of any type
 * @param protocols versions of TLS
 * @param cipherSuites empty for the JVM's defaults
 */
public record TlsSettings(
        TlsEngine engine,
        KeyManagerFactory keys,
        Optional<TrustManagerFactory> trusted,
        ClientAuth clientAuth,
        boolean verifiesForeignKeys,
        Set<String> protocols,
        List<String> cipherSuites) {

    /** Returns these settings with other stores, which must include a key store. */
    public TlsSettings with(TlsStores stores) {
        return new TlsSettings(
                engine,
                stores.keys().orElseThrow(),
                stores.trusted(),
                clientAuth,
                verifiesForeignKeys,
                protocols,
                cipherSuites);
    }
}
