// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.token;

import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.access.DelegationToken;
import io.vertx.core.Future;
import java.util.Optional;
import org.apache.kafka.common.message.ExpireDelegationTokenRequestData;
import org.apache.kafka.common.message.ExpireDelegationTokenResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** ExpireDelegationToken, key 40, versions 1 and 2 (KIP-48): sets a token's expiry time, or deletes it at once. */
public record ExpireDelegationTokenApi(DelegationTokens tokens) implements KafkaApi<ExpireDelegationTokenRequestData> {

    @Override
    public ApiKeys key() {
        return ApiKeys.EXPIRE_DELEGATION_TOKEN;
    }

    @Override
    public Future<ExpireDelegationTokenResponseData> handle(
            RequestContext context, ExpireDelegationTokenRequestData request) {
        Errors refusal = tokens.refusal(context);
        Optional<DelegationToken> found = refusal == Errors.NONE ? tokens.find(request.hmac()) : Optional.empty();
        Errors error = refusal == Errors.NONE ? RenewDelegationTokenApi.refusal(context, found) : refusal;
        if (error != Errors.NONE) {
            return Future.succeededFuture(response(error, -1));
        }
        long nowMs = System.currentTimeMillis();
        if (request.expiryTimePeriodMs() < 0) {
            return tokens.remove(found.orElseThrow()).map(removed -> response(removed, nowMs));
        }
        DelegationToken shorter = found.orElseThrow().expiring(nowMs + request.expiryTimePeriodMs());
        return tokens.keep(shorter, nowMs).map(kept -> response(kept, shorter.expiresMs()));
    }

    private static ExpireDelegationTokenResponseData response(Errors error, long expiresMs) {
        return new ExpireDelegationTokenResponseData()
                .setErrorCode(error.code())
                .setExpiryTimestampMs(error == Errors.NONE ? expiresMs : -1);
    }
}
