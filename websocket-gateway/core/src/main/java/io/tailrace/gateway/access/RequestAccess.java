// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.gateway.request.KeyScope;
import io.tailrace.gateway.request.NewRecord;
import io.tailrace.protocol.AnswerTopics;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * Ties an answer to the sender of its request. The node puts the sender's prefix before the id of each request, the
 * service uses the result as the key of its answer, and the sender may read the keys with that prefix.
 *
 * <p>A request cannot name the topic of its answer, because a page could then make a service write to any topic.
 * Answers are records, so that they commit together with the effects of their requests.
 */
public final class RequestAccess {

    private static final int PREFIX_BYTES = 18;

    private RequestAccess() {}

    /** Returns what the keys of a login's answers begin with. It is a hash, so no prefix begins with another. */
    public static String prefix(String identity) {
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(identity.getBytes(UTF_8));
            return Base64.getUrlEncoder().encodeToString(Arrays.copyOf(hash, PREFIX_BYTES)) + "/";
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has SHA-256", e);
        }
    }

    /** Returns the answers in this topic that a client may read because it may send their requests. */
    static KeyScope ownAnswers(Visitor visitor, String topic) {
        return AnswerTopics.contains(topic)
                        && isOneUser(visitor)
                        && visitor.has(AclOperation.WRITE, ResourceType.TOPIC, AnswerTopics.requestTopic(topic))
                ? KeyScope.of(List.of(), List.of(prefix(visitor.identity())))
                : Claims.NO_KEYS;
    }

    /** Anonymous clients share one identity, and so do the holders of a backend's tokens without a name. */
    private static boolean isOneUser(Visitor visitor) {
        return visitor.caller().isEndUser()
                || (visitor.token().isEmpty() && !visitor.caller().isAnonymous());
    }

    /** Returns the key of a request's answer, or null if the record is no request. The node must have addressed it. */
    public static @Nullable String answerKey(NewRecord record) {
        for (NewRecord.Header header : record.headers()) {
            if (isRequest(header)) {
                return text(header);
            }
        }
        return null;
    }

    /** Returns why the client may not write this record as a request, or null if it may. */
    static @Nullable String refusal(Visitor visitor, NewRecord record) {
        String id = answerKey(record);
        if (id == null || isCopy(visitor, id)) {
            return null;
        }
        if (visitor.token().isPresent() && !isOneUser(visitor)) {
            return "a request needs a token with a name, because the holders of other tokens would share their answers";
        }
        if (record.headers().stream().filter(RequestAccess::isRequest).count() > 1) {
            return "a request has one header " + AnswerTopics.REQUEST_HEADER;
        }
        return AnswerTopics.isId(id) ? null : AnswerTopics.ID_RULE;
    }

    /**
     * Puts the client's prefix before the id of a request. A request without a key gets that of its answer, so that its
     * repeats reach the same partition.
     */
    static NewRecord addressed(Visitor visitor, NewRecord record) {
        String id = answerKey(record);
        if (id == null || isCopy(visitor, id)) {
            return record;
        }
        byte[] answerKey = (prefix(visitor.identity()) + id).getBytes(UTF_8);
        List<NewRecord.Header> headers = new ArrayList<>(record.headers());
        headers.replaceAll(it -> isRequest(it) ? new NewRecord.Header(AnswerTopics.REQUEST_HEADER, answerKey) : it);
        return new NewRecord(
                record.partition(),
                record.key() == null ? answerKey : record.key(),
                record.value(),
                headers,
                record.encode(),
                record.timestampMs());
    }

    /** Clients that may name any sender can also write a stored request again, as an import does. */
    private static boolean isCopy(Visitor visitor, String id) {
        return id.contains("/") && visitor.mayNameSender();
    }

    private static boolean isRequest(NewRecord.Header header) {
        return header.name().equalsIgnoreCase(AnswerTopics.REQUEST_HEADER);
    }

    private static String text(NewRecord.Header header) {
        byte[] value = header.value();
        return value == null ? "" : new String(value, UTF_8);
    }
}
