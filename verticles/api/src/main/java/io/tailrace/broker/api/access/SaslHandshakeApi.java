// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.access;

import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.vertx.core.Future;
import org.apache.kafka.common.errors.IllegalSaslStateException;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * SaslHandshake, key 17, versions 0 and 1: chooses a mechanism. This class only advertises the API; the listener
 * answers it ({@code ConnectionAuthenticator}).
 *
 * <p>After a version 0 handshake, the client sends raw tokens instead of SaslAuthenticate requests.
 */
public final class SaslHandshakeApi implements KafkaApi<SaslHandshakeRequestData> {

    @Override
    public ApiKeys key() {
        return ApiKeys.SASL_HANDSHAKE;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, SaslHandshakeRequestData request) {
        return Future.failedFuture(new IllegalSaslStateException("this listener does not use SASL"));
    }
}
