// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.access;

import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.vertx.core.Future;
import org.apache.kafka.common.errors.IllegalSaslStateException;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * SaslAuthenticate, key 36, versions 0 to 2 (KIP-152): carries the SASL tokens. Like {@link SaslHandshakeApi}, this
 * class only advertises the API; the listener answers it.
 */
public final class SaslAuthenticateApi implements KafkaApi<SaslAuthenticateRequestData> {

    @Override
    public ApiKeys key() {
        return ApiKeys.SASL_AUTHENTICATE;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, SaslAuthenticateRequestData request) {
        return Future.failedFuture(new IllegalSaslStateException("this listener does not use SASL"));
    }
}
