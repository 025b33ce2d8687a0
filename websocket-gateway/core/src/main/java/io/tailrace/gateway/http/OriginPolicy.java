// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.http;

import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.HostAndPort;
import java.net.URI;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which pages may use the gateway: its own, and those of the configured origins. Browsers let any page open a WebSocket to any
 * address, so the server has to check. Other programs send no origin, and pass.
 *
 * <p>A server that is bound to loopback, or is called by a loopback name as in a container, admits pages of all servers on the browser's
 * machine. Local users can reach the gateway anyway, and a page under development comes from its own port.
 *
 * <p>A foreign page could resolve its own name to the server's address, and count as the same origin (DNS rebinding). So on loopback, each
 * request must name a loopback host, or the host of a configured origin (a local proxy keeps it). Elsewhere, programs may use any name. Pages
 * may too if a login or a certificate stops a foreign one, and otherwise only names that no foreign site can have.
 *
 * <p>Pages of other local servers may only use records, as every notebook, preview and demo is such a page. To administer the cluster, a page
 * needs the server's own origin or a configured one.
 */
public final class OriginPolicy {

    static final String SETTING = "http.allowed.origins";

    /**
     * The advice that ends the error message for a rejected origin. It mentions proxies, because behind a proxy that
     * rewrites the Host header, the server takes its own pages for those of another origin.
     */
    private static final String REMEDY = SETTING + "; a proxy in front of this server must pass on the header Host";

    private static final String LOOPBACK_NAME =
            "(localhost|[a-z0-9.-]+\\.localhost|127\\.\\d{1,3}\\.\\d{1,3}\\.\\d{1,3}|\\[?::1]?)";
    private static final Pattern LOOPBACK = Pattern.compile(LOOPBACK_NAME);

    private static final String LOOPBACK_ORIGIN = "(?i)https?://" + LOOPBACK_NAME + "(:\\d{1,5})?";
    private static final Pattern LOCAL = Pattern.compile(LOOPBACK_ORIGIN);
    private static final String EVERY_ORIGIN = ".*";

    /** Matches IP addresses, names without a dot, and domains that the public DNS does not have. */
    private static final Pattern PRIVATE_NAME =
            Pattern.compile("([^.]+|[0-9.]+|.*:.*|.+\\.(localhost|local|localdomain|internal|home\\.arpa|svc))\\.?");

    /** The patterns of the configured origins. */
    private final List<Pattern> named;

    private final Set<String> hosts;
    private final Set<String> origins;
    private final boolean loopbackOnly;

    private final boolean requiresLogin;
    private final Set<String> ownHosts;

    /** @param advertisedHosts the names under which the node advertises itself */
    public OriginPolicy(String boundHost, List<String> allowed, List<String> advertisedHosts, boolean requiresLogin) {
        this.requiresLogin = requiresLogin;
        this.ownHosts = Stream.concat(Stream.of(boundHost), advertisedHosts.stream())
                .map(OriginPolicy::lower)
                .collect(Collectors.toUnmodifiableSet());
        this.loopbackOnly = isLoopback(boundHost);
        this.named = allowed.stream()
                .map(origin -> Pattern.compile(origin.equals("*") ? EVERY_ORIGIN : "(?i)" + Pattern.quote(origin)))
                .toList();
        this.origins = allowed.stream().map(OriginPolicy::lower).collect(Collectors.toUnmodifiableSet());
        this.hosts = allowed.stream().map(OriginPolicy::host).collect(Collectors.toUnmodifiableSet());
    }

    /** Returns regular expressions for the origins that {@link #refusal} can admit besides the server's own. */
    public List<String> patterns() {
        return Stream.concat(named.stream().map(Pattern::pattern), Stream.of(LOOPBACK_ORIGIN))
                .toList();
    }

    /**
     * Checks the request's origin. Returns empty if it is allowed, and otherwise a message with the reason and the
     * setting that would allow it.
     */
    public Optional<String> refusal(HttpServerRequest request) {
        String host = called(request);
        if (loopbackOnly && !(host != null && (isLoopback(name(host)) || hosts.contains(lower(name(host)))))) {
            return Optional.of("this server is bound to loopback and is not called " + (host == null ? "so" : host)
                    + "; name the origin of that host in " + SETTING);
        }
        String origin = request.headers().get(HttpHeaders.ORIGIN);
        if (!loopbackOnly
                && !requiresLogin
                && host != null
                && isOwnPlainPage(request, origin, host)
                && !isKnown(lower(name(host)))) {
            return Optional.of("this server has no login, and serves no page that calls it " + host + "; name http://"
                    + host + " in " + SETTING);
        }
        return origin == null || isSame(origin, host) || allows(request, origin)
                ? Optional.empty()
                : Optional.of("pages of " + origin + " are not admitted; name that origin in " + REMEDY);
    }

    /**
     * Returns true if the request comes from a page at {@code http://} and this host. Such a page's GET has no origin, so
     * other headers must tell it from a program's. Browsers send Sec-Fetch-Mode only to HTTPS and to loopback names, and a
     * script cannot add it.
     */
    private static boolean isOwnPlainPage(HttpServerRequest request, @Nullable String origin, String host) {
        if (request.isSSL()) {
            return false;
        }
        if (origin != null) {
            return origin.equalsIgnoreCase("http://" + host);
        }
        MultiMap headers = request.headers();
        return !headers.contains("sec-fetch-mode")
                && (headers.contains(HttpHeaders.ACCEPT_LANGUAGE)
                        || String.valueOf(headers.get(HttpHeaders.USER_AGENT)).contains("Gecko"));
    }

    private boolean isKnown(String name) {
        return PRIVATE_NAME.matcher(name).matches()
                || ownHosts.contains(name)
                || hosts.contains(name)
                || origins.contains("*");
    }

    /** Returns true if pages of this other origin may use records. */
    public boolean allows(HttpServerRequest request, String origin) {
        return isNamed(origin) || isLocal(request, origin);
    }

    /**
     * Returns true if pages of this other origin may send the browser's cookies and passwords. An asterisk does not allow
     * that, because any page could then act as the user.
     */
    public boolean allowsCredentials(HttpServerRequest request, String origin) {
        return origins.contains(lower(origin)) || !requiresLogin && isLocal(request, origin);
    }

    private boolean isLocal(HttpServerRequest request, String origin) {
        String host = called(request);
        return (loopbackOnly || (host != null && isLoopback(name(host))))
                && LOCAL.matcher(origin).matches();
    }

    /** Checks whether the request's origin may use the admin API. Returns empty if it may, and otherwise the reason. */
    public Optional<String> refusalToAdminister(HttpServerRequest request) {
        String origin = request.headers().get(HttpHeaders.ORIGIN);
        return origin == null || isSame(origin, called(request)) || isNamed(origin)
                ? Optional.empty()
                : Optional.of("pages of " + origin + " may use records only; to let them administer the cluster, name"
                        + " that origin in " + REMEDY);
    }

    /** Whether the request comes from a page of another origin, so that the browser needs CORS headers. */
    public static boolean isForeign(HttpServerRequest request) {
        String origin = request.headers().get(HttpHeaders.ORIGIN);
        return origin != null && !isSame(origin, called(request));
    }

    /** Returns the host that the client has addressed: the Host header or, in HTTP/2, the {@code :authority}. */
    private static @Nullable String called(HttpServerRequest request) {
        String host = request.headers().get(HttpHeaders.HOST);
        HostAndPort authority = host == null ? request.authority() : null;
        return authority == null ? host : authority.toString();
    }

    private boolean isNamed(String origin) {
        return named.stream().anyMatch(pattern -> pattern.matcher(origin).matches());
    }

    private static boolean isSame(String origin, @Nullable String host) {
        int scheme = origin.indexOf("://");
        return host != null && scheme > 0 && lower(origin.substring(scheme + 3)).equals(lower(host));
    }

    public static boolean isLoopback(String name) {
        return LOOPBACK.matcher(lower(name)).matches();
    }

    private static String host(String origin) {
        try {
            String host = URI.create(origin).getHost();
            return host == null ? "" : lower(host);
        } catch (IllegalArgumentException notAnAddress) {
            return "";
        }
    }

    /** Returns the host name in a Host header, without the port. */
    private static String name(String host) {
        if (host.startsWith("[")) {
            int end = host.indexOf(']');
            return end < 0 ? host : host.substring(1, end);
        }
        int colon = host.indexOf(':');
        return colon < 0 ? host : host.substring(0, colon);
    }

    private static String lower(String text) {
        return text.toLowerCase(Locale.ROOT);
    }
}
