// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.nodes;

import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.ProxyOptions;
import io.vertx.core.net.ProxyType;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Makes a node's HTTP requests follow the JVM's proxy properties, which Vert.x ignores: {@code https.proxyHost}, {@code http.proxyHost},
 * {@code socksProxyHost}, their ports, and {@code http.nonProxyHosts}. The login is {@code https.proxyUser} and {@code https.proxyPassword},
 * or their {@code http} forms.
 */
public final class JvmProxy {

    /**
     * Link-local services issue the machine's credentials. A proxy must not see these, and would reach its own
     * machine's service.
     */
    private static final Pattern LINK_LOCAL = Pattern.compile("169\\.254\\.\\d+\\.\\d+|\\[(?i:fd00:ec2|fe80):.*");

    private JvmProxy() {}

    /** Returns options for a request to an absolute URI, with the proxy that the JVM selects for it. */
    public static RequestOptions requestTo(URI uri) {
        RequestOptions options = new RequestOptions().setAbsoluteURI(uri.toString());
        select(uri).ifPresent(options::setProxyOptions);
        return options;
    }

    private static Optional<ProxyOptions> select(URI uri) {
        ProxySelector selector = ProxySelector.getDefault();
        if (selector == null
                || uri.getHost() == null
                || LINK_LOCAL.matcher(uri.getHost()).matches()) {
            return Optional.empty();
        }
        Proxy proxy = selector.select(uri).stream().findFirst().orElse(Proxy.NO_PROXY);
        if (!(proxy.address() instanceof InetSocketAddress address)) {
            return Optional.empty();
        }
        return Optional.of(new ProxyOptions()
                .setType(proxy.type() == Proxy.Type.SOCKS ? ProxyType.SOCKS5 : ProxyType.HTTP)
                .setHost(address.getHostString())
                .setPort(address.getPort())
                .setUsername(System.getProperty(uri.getScheme() + ".proxyUser"))
                .setPassword(System.getProperty(uri.getScheme() + ".proxyPassword")));
    }
}
