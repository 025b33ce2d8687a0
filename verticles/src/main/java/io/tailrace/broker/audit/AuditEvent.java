// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.audit;

import io.tailrace.broker.request.RequestContext;
import io.tailrace.gateway.access.AccessEvent;
import io.vertx.core.json.JsonObject;
import java.time.Instant;

/**
 * A denied request, or a change that a user made or attempted.
 *
 * @param listener that the request came by; HTTP for the console and the gateway
 * @param operation what was asked for: the name of Kafka's request, or of the permission that is missing
 * @param resource what it was about, such as a topic's name
 * @param details what was to be changed, without anything secret
 * @param outcome NONE if it was done, else Kafka's name of the error
 */
record AuditEvent(
        long timeMs,
        String principal,
        String host,
        String listener,
        String clientId,
        String operation,
        String resourceType,
        String resource,
        String details,
        String outcome) {

    private static final int TEXT_CHARS_MAX = 2_000;

    static AuditEvent of(RequestContext asker, String operation, Act act) {
        return new AuditEvent(
                System.currentTimeMillis(),
                asker.principal().toString(),
                asker.remote().getAddress().getHostAddress(),
                asker.listener(),
                asker.clientId(),
                operation,
                act.resourceType(),
                act.resource(),
                act.details(),
                act.outcome());
    }

    static AuditEvent of(AccessEvent access) {
        return new AuditEvent(
                System.currentTimeMillis(),
                access.principal().toString(),
                access.host(),
                "HTTP",
                "",
                access.operation(),
                access.resourceType(),
                access.resource(),
                access.details(),
                access.outcome());
    }

    byte[] toJson(int nodeId) {
        JsonObject json = new JsonObject()
                .put("time", Instant.ofEpochMilli(timeMs).toString())
                .put("node", nodeId)
                .put("principal", shortened(principal))
                .put("host", host)
                .put("listener", listener)
                .put("clientId", shortened(clientId))
                .put("operation", operation)
                .put("resourceType", resourceType)
                .put("resource", shortened(resource))
                .put("outcome", outcome);
        if (!details.isEmpty()) {
            json.put("details", shortened(details));
        }
        return json.toBuffer().getBytes();
    }

    private static String shortened(String text) {
        return text.length() <= TEXT_CHARS_MAX ? text : text.substring(0, TEXT_CHARS_MAX) + "...";
    }
}
