// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.httpapi;

import io.tailrace.gateway.access.Access;
import io.tailrace.gateway.admin.AdminRoutes;
import io.tailrace.gateway.durable.StreamRoutes;
import io.tailrace.gateway.http.Answers;
import io.tailrace.gateway.http.OriginPolicy;
import io.tailrace.gateway.http.Refusals;
import io.tailrace.gateway.login.Login;
import io.tailrace.gateway.login.LoginResource;
import io.tailrace.gateway.login.TokenPolicy;
import io.tailrace.gateway.login.TokensResource;
import io.tailrace.gateway.loop.LoopDependencies;
import io.tailrace.gateway.websocket.Handshakes;
import io.tailrace.gateway.websocket.SubProtocol;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpVersion;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.CorsHandler;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Serves plain HTTP on one event loop: it checks access, then offers the request to each resource in turn. WebSockets go to
 * {@link Handshakes} instead.
 *
 * <pre>
 *  /healthz /readyz                {@link HealthResource}, without a login
 *  /client.js /client.d.ts         {@link Assets}, for pages of any origin
 *  /login /logout                  {@link LoginResource}, where browsers log in elsewhere
 *  /v1/socket                      {@link PollingResource}, by POST
 *  /v1/topics                      {@link TopicsResource}
 *  /v1/topics/:topic/records       {@link RecordsResource}: server-sent events, and POST
 *  /v1/topics/:topic/rows          {@link RowsResource}
 *  /v1/topics/:topic/search        {@link SearchResource}
 *  /v1/topics/:topic/convert       {@link ConvertResource}; not for bearers of tokens
 *  /v1/topics/:topic/value         {@link ValueResource}
 *  /v1/topics/:topic/presence      {@link PresenceResource}
 *  /v1/topics/:topic/streams/...   {@link StreamRoutes}, also at /v1/stream/...
 *  /v1/tokens                      {@link TokensResource}
 *  /rest/api/producerMsg           {@link RecordsResource}, in development only
 *  /v1/admin/...                   {@link AdminResource}; not for bearers of tokens
 *  /metrics                        {@link MetricsResource}
 *  / /console/...                  {@link Assets}
 * </pre>
 */
public final class HttpSite {

    /** The routes by which the browser client reads records beside its socket. */
    private static final Pattern LOOKUPS = Pattern.compile("/v1/topics/[^/]+/(value|search|rows)");

    /**
     * The access rules of the HTTP port.
     *
     * @param developmentTopic the topic that {@code GET /rest/api/producerMsg} writes to; empty to disable that route
     */
    public record Rules(Access access, OriginPolicy origins, Optional<String> developmentTopic) {}

    private HttpSite() {}

    public static Router router(Vertx vertx, LoopDependencies shared, Rules rules, Served served) {
        Router router = Router.router(vertx);
        Refusals.mount(router);
        router.route().handler(HttpSite::setUp);
        new HealthResource(shared, served.troubles(), served.startingStores()).mount(router);
        served.assets().mountForPages(router);
        SubProtocol.paths().forEach(path -> router.route(path).handler(HttpSite::needsUpgrade));
        StreamRoutes streams = new StreamRoutes(shared, served.streams(), rules.origins());
        streams.mountBeforeLogin(router);
        router.route().handler(ctx -> pass(ctx, rules.origins().refusal(ctx.request())));
        mountCors(router, rules.origins());
        for (String path : List.of(AdminRoutes.PREFIX + "*", MetricsResource.PATH)) {
            router.route(path).handler(ctx -> pass(ctx, rules.origins().refusalToAdminister(ctx.request())));
        }
        router.route()
                .handler(ctx -> pass(
                        ctx,
                        ctx.normalizedPath().equals(MetricsResource.PATH)
                                ? rules.access().refusalOfProxy(ctx.request())
                                : rules.access().refusal(ctx.request())));
        Optional<LoginResource> login = rules.access()
                .loginService()
                .map(service -> new LoginResource(
                        rules.access(),
                        service,
                        shared.authenticator(),
                        shared.loop().users().revocations()));
        login.ifPresent(it -> it.mount(router));
        new PollingResource(shared).mount(router);
        router.route().handler(new Login(shared.authenticator(), login));
        router.route().handler(ctx -> checkToken(router, ctx));
        router.route().handler(ctx -> QueryParameters.check(router, ctx));
        new TopicsResource(shared).mount(router);
        mountRecords(router, shared, streams, rules.developmentTopic());
        new TokensResource(rules.access(), shared.loop().users().revocations()).mount(router);
        new ConvertResource(shared).mount(router);
        new AdminResource(shared, served.admin()).mount(router);
        new MetricsResource(shared, served.scrape()).mount(router);
        served.assets().mount(router);
        return router;
    }

    /** Returns the routes of the port for browsers. A route that is not mounted here cannot be reached there. */
    public static Router browserRouter(Vertx vertx, LoopDependencies shared, OriginPolicy origins, Served served) {
        Router router = Router.router(vertx);
        Refusals.mount(router);
        router.route().handler(HttpSite::setUp);
        new HealthResource(shared, served.troubles(), served.startingStores()).mountForStrangers(router);
        served.assets().mountForPages(router);
        router.route(PollingResource.PATH).handler(HttpSite::needsUpgrade);
        StreamRoutes streams = new StreamRoutes(shared, served.streams(), origins);
        streams.mountBeforeLogin(router);
        router.route().handler(ctx -> pass(ctx, origins.refusal(ctx.request())));
        mountCors(router, origins);
        new PollingResource(shared).mount(router);
        router.route().handler(new Login(shared.authenticator(), Optional.empty()));
        router.route().handler(ctx -> checkToken(router, ctx));
        router.route().handler(ctx -> QueryParameters.check(router, ctx));
        mountRecords(router, shared, streams, Optional.empty());
        return router;
    }

    private static void mountRecords(
            Router router, LoopDependencies shared, StreamRoutes streams, Optional<String> developmentTopic) {
        new RecordsResource(shared).mount(router, developmentTopic);
        new RowsResource(shared).mount(router);
        new SearchResource(shared).mount(router);
        new ValueResource(shared).mount(router);
        new PresenceResource(shared).mount(router);
        streams.mount(router);
    }

    private static void setUp(RoutingContext ctx) {
        ctx.response().putHeader("x-content-type-options", "nosniff");
        ctx.next();
    }

    private static void pass(RoutingContext ctx, Optional<String> refusal) {
        if (refusal.isPresent()) {
            Answers.refuse(ctx, refusal.get());
        } else {
            ctx.next();
        }
    }

    /**
     * Responds with 426 to a plain HTTP request at a WebSocket path. That happens when a proxy, such as nginx by
     * default, removes the upgrade headers. This handler runs before the origin and login checks, whose errors would be
     * misleading.
     */
    private static void needsUpgrade(RoutingContext ctx) {
        if (PollingResource.isFor(ctx)) {
            ctx.next();
            return;
        }
        if (ctx.request().version() != HttpVersion.HTTP_2) {
            ctx.response()
                    .putHeader(HttpHeaders.UPGRADE, HttpHeaders.WEBSOCKET)
                    .putHeader(HttpHeaders.CONNECTION, HttpHeaders.UPGRADE);
        }
        Refusals.say(ctx, 426, "upgrade-required", Handshakes.NEEDS_UPGRADE);
    }

    /** Lets a token pass only to the routes that {@link TokenPolicy} lists. */
    private static void checkToken(Router router, RoutingContext ctx) {
        String method = ctx.request().method().name();
        if (TokenPolicy.allowsRoute(Login.visitor(ctx), method, ctx.normalizedPath())) {
            ctx.next();
            return;
        }
        String methods = Refusals.methods(router, ctx.normalizedPath());
        if (methods.contains(method)) {
            Answers.refuse(ctx, "a token is for records; log in with a name and a password for this");
        } else {
            ctx.fail(methods.isEmpty() ? 404 : 405);
        }
    }

    /** Adds the CORS headers that let pages of allowed origins read responses. */
    private static void mountCors(Router router, OriginPolicy origins) {

        CorsHandler cors = CorsHandler.create()
                .addOriginsWithRegex(origins.patterns())
                .allowedMethods(Set.of(HttpMethod.GET, HttpMethod.POST, HttpMethod.PATCH, HttpMethod.DELETE))
                .allowedHeaders(Set.of(
                        HttpHeaders.AUTHORIZATION.toString(), HttpHeaders.CONTENT_TYPE.toString(), "last-event-id"))
                .exposedHeader(RecordsResource.EXPIRES_IN);
        router.route().handler(ctx -> {
            if (OriginPolicy.isForeign(ctx.request())) {
                // A WebSocket carries the page's cookies, which a proxy may require. So must the client's requests.
                if ((PollingResource.isFor(ctx)
                                || LOOKUPS.matcher(ctx.request().path()).matches())
                        && origins.allowsCredentials(
                                ctx.request(), ctx.request().getHeader(HttpHeaders.ORIGIN))) {
                    ctx.response().putHeader(HttpHeaders.ACCESS_CONTROL_ALLOW_CREDENTIALS, "true");
                }
                cors.handle(ctx);
            } else {
                ctx.next();
            }
        });
    }
}
