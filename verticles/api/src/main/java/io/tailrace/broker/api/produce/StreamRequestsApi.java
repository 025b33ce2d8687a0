// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.produce;

import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.ForwardingApi;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.protocol.durable.StreamReply;
import io.tailrace.protocol.durable.StreamReply.Status;
import io.tailrace.protocol.durable.StreamRequest;
import io.tailrace.protocol.durable.StreamWire;
import io.vertx.core.Future;
import java.util.function.Function;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * Serves the requests for durable streams that come as a tagged field of Produce (see {@link StreamWire}), and passes on
 * all other Produce requests. A read needs READ on the topic, and a write WRITE.
 *
 * @param streams never fails
 */
public record StreamRequestsApi(
        KafkaApi<ProduceRequestData> api, Function<StreamRequest, Future<StreamReply>> streams, Authorizer authorizer)
        implements ForwardingApi<ProduceRequestData> {

    /** The usual limit of a reply to a read. Only a single larger message exceeds it. */
    private static final long READ_BYTES = 256 * 1024;

    private static byte @Nullable [] tagged(ProduceRequestData request) {
        if (request.topicData().isEmpty() && request.acks() != 0) {
            for (RawTaggedField field : request.unknownTaggedFields()) {
                if (field.tag() == StreamWire.TAG) {
                    return field.data();
                }
            }
        }
        return null;
    }

    @Override
    public long answerBytes(RequestContext context, ProduceRequestData request) {
        byte[] bytes = tagged(request);
        return bytes == null ? api.answerBytes(context, request) : StreamWire.isRead(bytes) ? READ_BYTES : 0;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, ProduceRequestData request) {
        byte[] bytes = tagged(request);
        if (bytes == null) {
            return api.handle(context, request);
        }
        return serve(context, bytes).map(reply -> {
            ProduceResponseData response = new ProduceResponseData();
            response.unknownTaggedFields().add(new RawTaggedField(StreamWire.TAG, StreamWire.encode(reply)));
            return response;
        });
    }

    private Future<StreamReply> serve(RequestContext context, byte[] bytes) {
        StreamRequest request;
        try {
            request = StreamWire.request(bytes).withSender("");
        } catch (IllegalArgumentException malformed) {
            return Future.succeededFuture(
                    StreamReply.error(Status.INVALID, "the request is malformed: " + malformed.getMessage()));
        }
        if (request.waitMs() > 0) {
            // It would hold up the connection, and keep the memory of its response.
            return Future.succeededFuture(StreamReply.error(Status.INVALID, "a read on this port cannot wait"));
        }
        AclOperation operation = request.operation().isWrite() ? AclOperation.WRITE : AclOperation.READ;
        return authorizer.allows(context, operation, ResourceType.TOPIC, request.topic())
                ? streams.apply(request)
                : Future.succeededFuture(StreamReply.error(Status.NOT_AUTHORIZED, "not allowed on " + request.topic()));
    }
}
