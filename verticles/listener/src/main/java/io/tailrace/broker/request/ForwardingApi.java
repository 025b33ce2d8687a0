// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.request;

import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/** Wraps another API, and forwards everything to it except {@link #handle}. */
public interface ForwardingApi<Q extends ApiMessage> extends KafkaApi<Q> {

    /** Returns the wrapped API. */
    KafkaApi<Q> api();

    @Override
    default ApiKeys key() {
        return api().key();
    }

    @Override
    default boolean isAdvertised() {
        return api().isAdvertised();
    }

    @Override
    default short lowestVersion() {
        return api().lowestVersion();
    }

    @Override
    default short highestVersion() {
        return api().highestVersion();
    }

    @Override
    default long answerBytes(RequestContext context, Q request) {
        return api().answerBytes(context, request);
    }

    @Override
    default void cancel(long connectionId) {
        api().cancel(connectionId);
    }
}
