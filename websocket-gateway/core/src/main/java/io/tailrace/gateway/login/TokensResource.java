// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.login;

import io.tailrace.gateway.access.Access;
import io.tailrace.gateway.access.AccessEvent;
import io.tailrace.gateway.access.Token;
import io.tailrace.gateway.access.Visitor;
import io.tailrace.gateway.http.Answers;
import io.tailrace.gateway.http.Body;
import io.tailrace.gateway.request.BadFrameException;
import io.tailrace.gateway.request.ErrorCode;
import io.tailrace.gateway.revocation.Revocations;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * {@code /v1/tokens}: creates and revokes {@link Token}s for pages that cannot log in, and gives a backend the key to sign them itself.
 * Any user may do so within its own permissions. A token with the permissions of another user needs an ACL, as Kafka's delegation tokens do.
 */
public record TokensResource(Access access, Revocations revocations) {

    private static final String PATH = "/v1/tokens";
    private static final int MAX_BODY_BYTES = 64 * 1024;

    /** The maximum length of a token, which must fit into the headers of a request. */
    private static final int MAX_TOKEN_CHARS = 14_000;

    public void mount(Router router) {
        mount(router, PATH, this::create);
        mount(router, PATH + "/key", this::key);
        mount(router, PATH + "/revoke", this::revoke);
    }

    private static void mount(Router router, String path, BiConsumer<RoutingContext, Visitor> handler) {
        Body.mount(router, HttpMethod.POST, path, MAX_BODY_BYTES);
        router.post(path).handler(ctx -> handler.accept(ctx, Login.visitor(ctx)));
    }

    private void create(RoutingContext ctx, Visitor maker) {
        TokenRequest request = TokenRequest.parse(Body.text(ctx));
        String own = maker.principal().getName();
        String user = request.user().orElse(own);
        String named = new KafkaPrincipal(KafkaPrincipal.USER_TYPE, user).toString();
        if (!user.equals(own) && !maker.may(AclOperation.CREATE_TOKENS, ResourceType.USER, named)) {
            Answers.refuse(
                    ctx,
                    own + " may not create tokens for " + user + "; kafka-acls.sh --add --allow-principal "
                            + maker.principal() + " --operation CreateTokens --user-principal " + named + " lets it."
                            + " For an end user without access rules, send \"name\" in place of \"user\"");
            return;
        }
        TokenRequest.checkTenants(request.grants(), access);
        revocations.catchUp().onSuccess(done -> {
            try {
                issue(ctx, maker, user, request);
            } catch (RuntimeException failure) {
                ctx.fail(failure);
            }
        });
    }

    private void issue(RoutingContext ctx, Visitor maker, String user, TokenRequest request) {
        if (!Answers.confirmLogin(ctx)) {
            return;
        }
        if (!revocations.isLoaded()) {
            Answers.retryLater(ctx.request(), 1_000, "this node has not read the revoked tokens yet; try again");
            return;
        }
        String own = maker.principal().getName();
        long nowMs = System.currentTimeMillis();
        long untilMs = nowMs + TimeUnit.SECONDS.toMillis(request.seconds());
        Token made = revocations.stamp(
                new Token(own, user, request.name(), nowMs, untilMs, request.grants(), request.data(), request.rate())
                        .withAccount(user.equals(own) ? "" : access.accountId(user)));
        Optional<String> token = made.isUniform() ? Jwt.signUniform(made, access) : Jwt.sign(made, access);
        if (token.isEmpty()) {
            refuseWithoutPassword(ctx, own);
        } else if (token.get().length() > MAX_TOKEN_CHARS) {
            throw BadFrameException.of(
                    "the topics and keys are too long for a token; end them with * to stand for many");
        } else {
            access.audit(AccessEvent.tokenMade(maker, made));
            Answers.json(ctx.response(), 200, JsonObject.of("token", token.get(), "expires", untilMs));
        }
    }

    private void key(RoutingContext ctx, Visitor maker) {
        String own = maker.principal().getName();
        Optional<String> key = Jwt.key(own, access);
        if (key.isEmpty()) {
            refuseWithoutPassword(ctx, own);
            return;
        }
        access.audit(AccessEvent.ofTokens(maker, "CREATE_TOKENS", "signing key"));
        Answers.json(ctx.response(), 200, JsonObject.of("issuer", own, "algorithm", "HS256", "key", key.get()));
    }

    private static void refuseWithoutPassword(RoutingContext ctx, String user) {
        Answers.refuse(
                ctx,
                "the cluster keeps no password of " + user + ", and other nodes could not check the token; create the"
                        + " user with kafka-configs.sh, or use a token of the log-in service");
    }

    private void revoke(RoutingContext ctx, Visitor maker) {
        String name = TokenRequest.revoked(Body.text(ctx));
        String own = maker.principal().getName();
        if (Jwt.key(own, access).isEmpty()) {
            refuseWithoutPassword(ctx, own);
            return;
        }
        if (revocations.isFull()) {
            Answers.error(
                    ctx.response(),
                    ErrorCode.LIMIT,
                    "too many users were revoked within a day; a new password for " + own + " ends all its tokens");
            return;
        }
        revocations
                .revoke(own, name)
                .onSuccess(durable -> {
                    access.audit(AccessEvent.ofTokens(maker, "REVOKE_TOKENS", "name=" + name));
                    Answers.json(ctx.response(), 200, JsonObject.of("revoked", name));
                })
                .onFailure(why -> Answers.error(
                        ctx.response(),
                        ErrorCode.UNAVAILABLE,
                        "the revocation may not be stored: " + why.getMessage()));
    }
}
