// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.token;

import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.access.DelegationToken;
import io.vertx.core.Future;
import java.util.Optional;
import org.apache.kafka.common.message.RenewDelegationTokenRequestData;
import org.apache.kafka.common.message.RenewDelegationTokenResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/**
 * RenewDelegationToken, key 39, versions 1 and 2 (KIP-48): extends a token's expiry time, up to its maximum lifetime.
 */
public record RenewDelegationTokenApi(DelegationTokens tokens) implements KafkaApi<RenewDelegationTokenRequestData> {

    @Override
    public ApiKeys key() {
        return ApiKeys.RENEW_DELEGATION_TOKEN;
    }

    @Override
    public Future<RenewDelegationTokenResponseData> handle(
            RequestContext context, RenewDelegationTokenRequestData request) {
        Errors refusal = tokens.refusal(context);
        Optional<DelegationToken> found = refusal == Errors.NONE ? tokens.find(request.hmac()) : Optional.empty();
        Errors error = refusal == Errors.NONE ? refusal(context, found) : refusal;
        if (error != Errors.NONE) {
            return Future.succeededFuture(response(error, -1));
        }
        long nowMs = System.currentTimeMillis();
        long periodMs = request.renewPeriodMs() < 0 ? tokens.expiryMs() : request.renewPeriodMs();
        DelegationToken renewed = found.orElseThrow().expiring(nowMs + periodMs);
        return tokens.keep(renewed, nowMs).map(kept -> response(kept, renewed.expiresMs()));
    }

    /** Returns the error for a client that may not change the token's expiry, or NONE. */
    static Errors refusal(RequestContext context, Optional<DelegationToken> token) {
        if (token.isEmpty()) {
            return Errors.DELEGATION_TOKEN_NOT_FOUND;
        }
        if (!token.get().isOf(context.principal().toString())) {
            return Errors.DELEGATION_TOKEN_OWNER_MISMATCH;
        }
        return token.get().expiresMs() <= System.currentTimeMillis() ? Errors.DELEGATION_TOKEN_EXPIRED : Errors.NONE;
    }

    private static RenewDelegationTokenResponseData response(Errors error, long expiresMs) {
        return new RenewDelegationTokenResponseData()
                .setErrorCode(error.code())
                .setExpiryTimestampMs(error == Errors.NONE ? expiresMs : -1);
    }
}
