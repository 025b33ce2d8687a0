// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.gateway.access.Access;
import io.tailrace.gateway.access.AccessEvent;
import io.tailrace.gateway.access.Visitor;
import io.vertx.core.Future;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSession;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;

/**
 * Finds out who comes by HTTP: by a name and a password in the request (Basic, RFC 7617), which browsers ask for and then send with every request of a page, those for WebSockets among them; or
 * by a token, which pages of other origins have instead, and browsers that have logged in by {@link LoginResource}. Where nobody is asked, everybody is {@code User:ANONYMOUS}, or whom a certificate names.
 *
 * <p>A password that was right is not checked again for some seconds, which is how long one that was taken away still opens something. One event loop.
 */
final class Reception {

    private static final String BASIC = "Basic ";
    private static final String BEARER = "Bearer ";

    /** A token among the sub-protocols of a WebSocket: the only header that pages can choose there. */
    private static final String BEARER_PROTOCOL = "bearer.";

    private static final String PROTOCOLS = "sec-websocket-protocol";
    private static final long TRUST_NS = TimeUnit.SECONDS.toNanos(5);
    private static final int MOST_TRUSTED = 1_000;
    private static final int UNAUTHORIZED = 401;

    /** Tokens of log-in services are JWTs: header, claims and signature. Ours have two parts. */
    private static final int DOTS_IN_JWT = 2;

    private record Trusted(KafkaPrincipal principal, long untilNs) {}

    private final Access access;

    /** By what they sent, the oldest first. */
    private final Map<String, Trusted> trusted = new LinkedHashMap<>();

    /** Who came last without a password. Many come by one proxy, and need not be kept one by one. */
    private @Nullable Visitor last;

    Reception(Access access) {
        this.access = access;
    }

    /** Who comes without a password: known by a certificate, if at all. */
    Visitor nobody(HttpServerRequest request) {
        SSLSession session = request.connection().sslSession();
        Visitor visitor = Visitor.of(
                session == null ? KafkaPrincipal.ANONYMOUS : access.holder(session), request.remoteAddress(), access);
        Visitor known = last;
        if (known != null && known.equals(visitor)) {
            return known;
        }
        last = visitor;
        return visitor;
    }

    /** Fails if that has to be said and was not, or not truly; with words for the visitor. Done at once where nobody is asked. */
    Future<Visitor> visitor(HttpServerRequest request) {
        String token = token(request);
        if (!minds(token)) {
            return Future.succeededFuture(nobody(request));
        }
        String host = nobody(request).host();
        if (token != null) {
            return bearer(token, host)
                    .onFailure(
                            why -> access.tell(AccessEvent.noLogin(host, "Bearer", String.valueOf(why.getMessage()))));
        }
        String told = request.headers().get(HttpHeaders.AUTHORIZATION);
        if (told == null && access.loginService().isPresent()) {
            return LoginResource.session(request)
                    .map(session -> bearer(session, host))
                    .orElseGet(() -> Future.failedFuture("log in: open the console, or send a token or a password"));
        }
        if (told == null || !begins(told, BASIC)) {
            return Future.failedFuture("a name and a password are needed, or a token");
        }
        Trusted known = trusted.get(told);
        if (known != null && known.untilNs() - System.nanoTime() > 0) {
            return Future.succeededFuture(Visitor.of(known.principal(), request.remoteAddress(), access));
        }
        return check(told)
                .onSuccess(principal -> access.tell(AccessEvent.login(principal, host, "Basic")))
                .onFailure(why -> access.tell(AccessEvent.noLogin(host, "Basic", String.valueOf(why.getMessage()))))
                .map(principal -> Visitor.of(principal, request.remoteAddress(), access));
    }

    /**
     * Whether a client without a login may still send a token in its first frame. Pages have to, and programs that use the same client: they name the sub-protocol of
     * those frames, or come from another origin. All others learn from the response that they have to log in.
     */
    boolean mayTellLater(HttpServerRequest request) {
        return token(request) == null
                && request.headers().get(HttpHeaders.AUTHORIZATION) == null
                && (OriginPolicy.isForeign(request) || request.headers().contains(PROTOCOLS));
    }

    boolean asksWho() {
        return access.asksWho();
    }

    /** Whether the client has a token that opens some keys only. */
    boolean isLimitedToKeys(HttpServerRequest request) {
        String token = token(request);
        return token != null
                && Visitor.bearing(token, "", access)
                        .filter(visitor -> visitor.keys() != null)
                        .isPresent();
    }

    /**
     * Whether the token of a client counts. Without authentication only tokens with keys or data count: a page under development then sees what it will see later.
     */
    boolean minds(@Nullable String token) {
        return access.asksWho() || token != null && Visitor.isLimited(token, access);
    }

    /** Who brings a token, of this cluster or of the log-in service. Fails with words for the visitor. */
    Future<Visitor> bearer(String token, String host) {
        if (token.chars().filter(it -> it == '.').count() == DOTS_IN_JWT) {
            return access.bearer(token)
                    .map(it -> new Visitor(it.principal(), host, access, Optional.empty(), it.untilMs()));
        }
        return Visitor.bearing(token, host, access)
                .map(visitor -> visitor.isOver(System.currentTimeMillis())
                        ? Future.<Visitor>failedFuture("the token has expired; ask for a new one")
                        : Future.succeededFuture(visitor))
                .orElseGet(() -> Future.failedFuture(
                        "the token is not one of this cluster, or the password of its maker has changed"));
    }

    /** In a header; or where pages have no say in those: among the sub-protocols, or in the address of a stream. */
    private static @Nullable String token(HttpServerRequest request) {
        String told = request.headers().get(HttpHeaders.AUTHORIZATION);
        if (told != null) {
            return begins(told, BEARER) ? told.substring(BEARER.length()).strip() : null;
        }
        String protocols = request.headers().get(PROTOCOLS);
        if (protocols != null) {
            for (String name : protocols.split(",", -1)) {
                if (name.strip().startsWith(BEARER_PROTOCOL)) {
                    return name.strip().substring(BEARER_PROTOCOL.length());
                }
            }
        }
        return request.method().equals(HttpMethod.GET) ? request.getParam(RecordsResource.TOKEN) : null;
    }

    private static boolean begins(String told, String scheme) {
        return told.regionMatches(true, 0, scheme, 0, scheme.length());
    }

    private Future<KafkaPrincipal> check(String told) {
        String pair;
        try {
            pair = new String(
                    Base64.getDecoder().decode(told.substring(BASIC.length()).strip()), UTF_8);
        } catch (IllegalArgumentException garbled) {
            return Future.failedFuture("the name and the password are not in Base64");
        }
        int colon = pair.indexOf(':');
        String user = pair.substring(0, Math.max(0, colon));
        return access.knows(user, pair.substring(colon + 1)).compose(right -> {
            if (!right) {
                return Future.failedFuture("wrong name or password");
            }
            KafkaPrincipal principal = new KafkaPrincipal(KafkaPrincipal.USER_TYPE, user);
            trust(told, principal);
            return Future.succeededFuture(principal);
        });
    }

    private void trust(String told, KafkaPrincipal principal) {
        trusted.remove(told);
        trusted.put(told, new Trusted(principal, System.nanoTime() + TRUST_NS));
        if (trusted.size() > MOST_TRUSTED) {
            trusted.remove(trusted.keySet().iterator().next());
        }
    }

    /** Says why; has a browser ask its user, unless it was a token that did not do, or the user logs in elsewhere. */
    void refuse(HttpServerRequest request, Throwable why) {
        request.response().putHeader("www-authenticate", challenge(request));
        Answers.text(request.response(), UNAUTHORIZED, String.valueOf(why.getMessage()));
        request.resume();
    }

    /** Returns the header {@code WWW-Authenticate} for a request that could not log in. */
    String challenge(HttpServerRequest request) {
        return token(request) != null
                ? "Bearer error=\"invalid_token\""
                : access.loginService().isPresent()
                        ? "Bearer realm=\"Tailrace\""
                        : "Basic realm=\"Tailrace\", charset=\"UTF-8\"";
    }
}
