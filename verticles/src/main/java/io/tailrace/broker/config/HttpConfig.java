// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import io.tailrace.broker.peer.PeerAddress;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The HTTP listener of the gateway.
 *
 * @param port 0 to let the system choose one
 * @param allowedOrigins of which other servers pages may connect
 * @param handshakesPerSecond WebSockets that each core opens in a second
 * @param handshakeBurst of those, how many at once after a while without
 * @param encrypts whether the port speaks TLS only
 * @param asksForPassword whether visitors have to log in
 * @param login where browsers do that; absent if they ask for a name and a password themselves
 * @param compresses whether records go compressed to WebSockets that want it
 * @param advertised what Kafka clients that come by WebSocket are told of this node; absent for where it listens
 * @param developmentTopic where GET /rest/api/producerMsg writes; absent if there is no such address
 */
public record HttpConfig(
        String host,
        int port,
        List<String> allowedOrigins,
        int handshakesPerSecond,
        int handshakeBurst,
        boolean encrypts,
        boolean asksForPassword,
        Optional<OpenIdConfig> login,
        boolean compresses,
        Optional<ListenerAddress> advertised,
        Optional<String> developmentTopic,
        RegistryConfig registry) {

    /** The name under which nodes register where Kafka's protocol is served over WebSocket. */
    public static final String WEB_SOCKET = "WEBSOCKET";

    /** The name that the port's {@code ssl.*} keys have: {@code listener.name.http.ssl.keystore.location}. */
    private static final String OWN_KEYS = "HTTP";

    /** That listener. */
    public ListenerAddress webSocketListener() {
        return webSocket(host, port, encrypts, asksForPassword);
    }

    private static ListenerAddress webSocket(String host, int port, boolean encrypts, boolean asksForPassword) {
        String protocol = (asksForPassword ? "SASL_" : "") + (encrypts ? "SSL" : "PLAINTEXT");
        return new ListenerAddress(WEB_SOCKET, protocol, host, port);
    }

    /** Under which name the {@code ssl.*} keys of a listener are set. */
    static ListenerAddress keysOf(ListenerAddress listener) {
        return listener.name().equals(WEB_SOCKET)
                ? new ListenerAddress(OWN_KEYS, listener.securityProtocol(), listener.host(), listener.port())
                : listener;
    }

    static final Key<String> HOST = Key.text(
            "http.host",
            "localhost",
            "a host name or address",
            "Where HTTP and WebSocket listen: browsers, server-sent events, the console at /.");
    static final Key<Integer> PORT = Key.integer(
            "http.port",
            8080,
            0,
            65_535,
            "",
            "Port of HTTP and WebSocket; 0 to have one chosen. If the default is taken and was not set here, the node runs without.");
    static final Key<List<String>> ALLOWED_ORIGINS = Key.list(
            "http.allowed.origins",
            "",
            "a list of origins such as https://example.org, or *",
            "Pages of which other origins may use HTTP and WebSocket. Those that this node serves itself always may.");
    static final Key<String> SECURITY_PROTOCOL = Key.choice(
            "http.security.protocol",
            "auto",
            List.of("auto", "plaintext", "ssl"),
            "Whether HTTP and WebSocket are encrypted (https, wss). With auto they are if the port has a certificate of its own, listener.name.http.ssl.keystore.location; with ssl they take that of all listeners if it has none.");
    static final Key<String> AUTHENTICATION = Key.choice(
            "http.authentication",
            "none",
            List.of("none", "basic", "oidc"),
            "Whether visitors log in, with a name and a password of the cluster: pages by what their browser asks for (Basic), Kafka clients that come by WebSocket with SASL. With oidc the console logs in at the service http.oidc.issuer instead; programs may go on to use passwords. Passwords are readable on the way unless the port is encrypted.");
    static final Key<Integer> HANDSHAKES_PER_SECOND = Key.integer(
            "http.handshakes.per.second",
            1_000,
            1,
            1_000_000,
            "connections",
            "WebSockets that each core opens in a second when all come at once. As many wait for a second at most; others are told when to come again (503, Retry-After).");
    static final Key<Integer> HANDSHAKE_BURST = Key.integer(
            "http.handshake.burst",
            5_000,
            1,
            1_000_000,
            "connections",
            "WebSockets that each core opens without looking at http.handshakes.per.second, after it has opened none for a while.");
    static final Key<Boolean> COMPRESSION = Key.flag(
            "http.compression.enable",
            false,
            "Whether records go compressed to WebSockets that offer permessage-deflate, as browsers do. What many get is compressed once. It saves bytes and costs time: for networks that are slow or dear.");
    static final Key<Optional<String>> ADVERTISED = Key.optional(
            "http.advertised",
            "host:port",
            "Where Kafka clients that come by WebSocket are told to find this node. If not set: the host in advertised.listeners, or else where this node listens, and http.port.");
    static final Key<Optional<String>> DEVELOPMENT_TOPIC = Key.optional(
            "http.development.topic",
            "a topic name",
            "For trying things out: GET /rest/api/producerMsg?message=hello writes a record to this topic. Off if not set.");

    static final List<Key<?>> KEYS = Stream.concat(
                    Stream.of(
                            HOST,
                            PORT,
                            ALLOWED_ORIGINS,
                            SECURITY_PROTOCOL,
                            AUTHENTICATION,
                            HANDSHAKES_PER_SECOND,
                            HANDSHAKE_BURST,
                            COMPRESSION,
                            ADVERTISED,
                            DEVELOPMENT_TOPIC),
                    OpenIdConfig.KEYS.stream())
            .toList();

    /** @param listeners those of Kafka's protocol; one of the name HTTP has keys of that name for itself */
    static HttpConfig from(Settings settings, List<ListenerAddress> listeners) {
        boolean encrypts = encrypts(settings, listeners);
        String authentication = settings.get(AUTHENTICATION);
        boolean asksForPassword = !authentication.equals("none");
        return new HttpConfig(
                settings.get(HOST),
                settings.get(PORT),
                settings.get(ALLOWED_ORIGINS),
                settings.get(HANDSHAKES_PER_SECOND),
                settings.get(HANDSHAKE_BURST),
                encrypts,
                asksForPassword,
                authentication.equals("oidc")
                        ? OpenIdConfig.from(settings, keysOf(webSocket("", 0, encrypts, true)))
                        : Optional.empty(),
                settings.get(COMPRESSION),
                settings.get(ADVERTISED).flatMap(text -> advertised(settings, text, encrypts, asksForPassword)),
                settings.get(DEVELOPMENT_TOPIC),
                RegistryConfig.from(settings));
    }

    private static boolean encrypts(Settings settings, List<ListenerAddress> listeners) {
        String protocol = settings.get(SECURITY_PROTOCOL);
        return protocol.equals("ssl")
                || protocol.equals("auto")
                        && listeners.stream().noneMatch(it -> it.name().equals(OWN_KEYS))
                        && TlsConfig.hasOwnKey(settings, OWN_KEYS);
    }

    private static Optional<ListenerAddress> advertised(
            Settings settings, String text, boolean encrypts, boolean asksForPassword) {
        try {
            PeerAddress address = PeerAddress.parse(text);
            return Optional.of(webSocket(address.host(), address.port(), encrypts, asksForPassword));
        } catch (IllegalArgumentException bad) {
            settings.problem(ADVERTISED.name() + ": " + bad.getMessage());
            return Optional.empty();
        }
    }
}
