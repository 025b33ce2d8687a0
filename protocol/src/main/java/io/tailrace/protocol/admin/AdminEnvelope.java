// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.admin;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Carries a {@link PrivateRequest} in Kafka's protocol, so that it has the listeners' TLS, logins and limits.
 *
 * <p>The request is a DescribeConfigs for one reserved key of the brokers' defaults, which has the name. The bodies of request
 * and response are tagged fields (KIP-482). Other brokers skip the field, find no such key, and log no error. So a response
 * without the field means that the broker does not know the request.
 */
public final class AdminEnvelope {

    /** The first version of DescribeConfigs with tagged fields. */
    public static final short VERSION = 4;

    private static final byte BROKER = 4;

    private static final String PREFIX = "tailrace.admin.";

    /** Far above Kafka's own tags, which count from 0. */
    private static final int BODY_TAG = 16_000;

    /** A string of Kafka's protocol has at most 32,767 bytes, and a char at most three. */
    private static final int MAX_CHARS = 10_000;

    /** A request as it arrives at a node. */
    public static final class Received {
        private final String name;
        private final byte[] body;

        private Received(String name, byte[] body) {
            this.name = name;
            this.body = body;
        }

        public String name() {
            return name;
        }

        public int bodyBytes() {
            return body.length;
        }

        /** @throws IllegalArgumentException with a message for the sender */
        public <Q> Q read(Class<Q> type) {
            return RecordJson.readRequest(body, type);
        }
    }

    private AdminEnvelope() {}

    public static DescribeConfigsRequestData wrap(PrivateRequest<?> request) {
        DescribeConfigsResource resource = new DescribeConfigsResource()
                .setResourceType(BROKER)
                .setResourceName("")
                .setConfigurationKeys(List.of(PREFIX.concat(request.getClass().getSimpleName())));
        // Every listing asks for the age of the metadata. That request and its number do not wait for a JSON library to
        // load.
        if (request.getClass().getRecordComponents().length > 0) {
            resource.unknownTaggedFields().add(new RawTaggedField(BODY_TAG, RecordJson.write(request)));
        }
        return new DescribeConfigsRequestData().setResources(List.of(resource));
    }

    /**
     * Returns the result of a request.
     *
     * @throws ApiException with the node's error and message. It is UNSUPPORTED_VERSION if the broker does not know the request
     */
    public static <R> R read(PrivateRequest<R> request, ApiMessage response) {
        Class<R> type = request.responseType();
        byte[] body = body(response);
        if (body == null) {
            throw errorWithoutBody(response);
        }
        DescribeConfigsResult result =
                ((DescribeConfigsResponseData) response).results().get(0);
        if (result.errorCode() != 0) {
            throw error(result);
        }
        return type == Long.class
                ? type.cast(Long.valueOf(new String(body, UTF_8)))
                : RecordJson.readResponse(body, type);
    }

    /**
     * A node's listener omits the body if it refuses a request itself, such as for the size of the response. Other brokers may
     * refuse to describe their defaults, which a node never does without a body.
     */
    private static ApiException errorWithoutBody(ApiMessage response) {
        if (response instanceof DescribeConfigsResponseData it && !it.results().isEmpty()) {
            DescribeConfigsResult result = it.results().getFirst();
            return switch (Errors.forCode(result.errorCode())) {
                case NONE, CLUSTER_AUTHORIZATION_FAILED, INVALID_REQUEST -> unknown();
                default -> error(result);
            };
        }
        return unknown();
    }

    private static ApiException error(DescribeConfigsResult result) {
        String message = result.errorMessage();
        return Errors.forCode(result.errorCode()).exception(message == null || message.isEmpty() ? null : message);
    }

    public static ApiException unknown() {
        return Errors.UNSUPPORTED_VERSION.exception(
                "the node runs another release than this command, or is not Tailrace;"
                        + " finish the upgrade, or use the command of the node's release");
    }

    /** Returns empty for any other message. */
    public static Optional<Received> open(ApiMessage message) {
        return requestName(message).map(name -> {
            byte[] body = body(
                    ((DescribeConfigsRequestData) message).resources().get(0).unknownTaggedFields());
            return new Received(name, body == null ? "{}".getBytes(UTF_8) : body);
        });
    }

    public static DescribeConfigsResponseData respond(Object result) {
        return response(new DescribeConfigsResult(), RecordJson.write(result));
    }

    public static DescribeConfigsResponseData refuse(ApiError error) {
        return response(
                new DescribeConfigsResult()
                        .setErrorCode(error.error().code())
                        .setErrorMessage(fitted(error.messageWithFallback())),
                new byte[0]);
    }

    private static DescribeConfigsResponseData response(DescribeConfigsResult result, byte[] body) {
        result.setResourceType(BROKER).unknownTaggedFields().add(new RawTaggedField(BODY_TAG, body));
        return new DescribeConfigsResponseData().setResults(List.of(result));
    }

    private static byte @Nullable [] body(ApiMessage response) {
        return response instanceof DescribeConfigsResponseData it
                        && !it.results().isEmpty()
                ? body(it.results().get(0).unknownTaggedFields())
                : null;
    }

    private static byte @Nullable [] body(List<RawTaggedField> fields) {
        for (RawTaggedField field : fields) {
            if (field.tag() == BODY_TAG) {
                return field.data();
            }
        }
        return null;
    }

    /** Returns the rest of the key, if the message asks for one reserved key of a broker. */
    private static Optional<String> requestName(ApiMessage message) {
        if (message instanceof DescribeConfigsRequestData it
                && it.resources().size() == 1
                && it.resources().get(0).resourceType() == BROKER) {
            List<String> keys = it.resources().get(0).configurationKeys();
            if (keys != null && keys.size() == 1 && keys.get(0).startsWith(PREFIX)) {
                return Optional.of(keys.get(0).substring(PREFIX.length()));
            }
        }
        return Optional.empty();
    }

    private static String fitted(String text) {
        return Utils.utf8Length(text) <= Short.MAX_VALUE ? text : text.substring(0, MAX_CHARS) + "...";
    }
}
