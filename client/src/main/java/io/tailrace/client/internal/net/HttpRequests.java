// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.ProxyOptions;
import io.vertx.core.net.ProxyType;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.util.Base64;

/** Builds the client's HTTP requests. They follow the JVM's proxy properties, as those of Kafka's clients do; Vert.x ignores these. */
final class HttpRequests {
    private HttpRequests() {}

    static RequestOptions to(HttpMethod method, URI uri) {
        RequestOptions request = new RequestOptions().setMethod(method).setAbsoluteURI(uri.toString());
        ProxySelector selector = ProxySelector.getDefault();
        Proxy proxy = selector == null
                ? Proxy.NO_PROXY
                : selector.select(uri).stream().findFirst().orElse(Proxy.NO_PROXY);
        if (proxy.address() instanceof InetSocketAddress address) {
            request.setProxyOptions(new ProxyOptions()
                    .setType(proxy.type() == Proxy.Type.SOCKS ? ProxyType.SOCKS5 : ProxyType.HTTP)
                    .setHost(address.getHostString())
                    .setPort(address.getPort())
                    .setUsername(System.getProperty(uri.getScheme() + ".proxyUser"))
                    .setPassword(System.getProperty(uri.getScheme() + ".proxyPassword")));
        }
        return request;
    }

    /** Returns the value of an {@code Authorization} header for HTTP Basic. */
    static String basic(String user, String password) {
        return "Basic " + Base64.getEncoder().encodeToString((user + ":" + password).getBytes(UTF_8));
    }
}
