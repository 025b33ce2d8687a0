// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.http;

import io.tailrace.gateway.access.Access;
import io.tailrace.gateway.access.AccessEvent;
import io.tailrace.gateway.access.Token;
import io.tailrace.gateway.access.Visitor;
import io.tailrace.gateway.session.ErrorCode;
import io.tailrace.gateway.wire.TokenWish;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * {@code POST /v1/tokens}: creates a {@link Token} for a page that cannot log in. Any user may create one for their own name. A token for
 * another user needs permission, as with Kafka's delegation tokens.
 */
record TokensResource(Access access) {

    private static final String PATH = "/v1/tokens";
    private static final int MOST_BODY_BYTES = 64 * 1024;

    void mount(Router router) {
        Body.mount(router, HttpMethod.POST, PATH, MOST_BODY_BYTES);
        router.post(PATH).handler(this::post);
    }

    private void post(RoutingContext ctx) {
        Visitor maker = HttpSite.visitor(ctx);
        if (maker.token().isPresent()) {
            Answers.refuse(ctx, "a token cannot make another; log in with a name and a password");
            return;
        }
        TokenWish wish = TokenWish.parse(Body.text(ctx));
        String own = maker.principal().getName();
        String user = wish.user().orElse(own);
        String named = new KafkaPrincipal(KafkaPrincipal.USER_TYPE, user).toString();
        if (!user.equals(own) && !maker.may(AclOperation.CREATE_TOKENS, ResourceType.USER, named)) {
            Answers.refuse(
                    ctx,
                    own + " may not create tokens for " + user + "; kafka-acls.sh --add --allow-principal "
                            + maker.principal() + " --operation CreateTokens --user-principal " + named + " lets it");
            return;
        }
        long untilMs = System.currentTimeMillis() + TimeUnit.SECONDS.toMillis(wish.seconds());
        Token made =
                new Token(own, user, untilMs, wish.topics(), wish.reads(), wish.writes(), wish.keys(), wish.data());
        Optional<String> token = made.seal(access);
        if (token.isPresent()) {
            access.tell(AccessEvent.tokenMade(maker, made));
            Answers.json(
                    ctx.response(),
                    200,
                    new JsonObject().put("token", token.get()).put("expires", untilMs));
        } else {
            Answers.error(
                    ctx.response(),
                    ErrorCode.NOT_AUTHORIZED,
                    "the cluster keeps no password of " + own
                            + ", and other nodes could not check the token; create the"
                            + " user with kafka-configs.sh, or use a token of the log-in service");
        }
    }
}
