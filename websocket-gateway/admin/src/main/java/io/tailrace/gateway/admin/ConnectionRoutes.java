// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.admin;

import io.tailrace.gateway.access.AccessEvent;
import io.tailrace.gateway.access.Visitor;
import io.tailrace.gateway.kafka.AdminException;
import io.tailrace.gateway.login.Jwt;
import io.tailrace.gateway.presence.Connections;
import io.tailrace.gateway.subscription.EndUsers;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/** {@code /v1/admin/connections}: finds and closes a user's WebSockets and event streams on all nodes. */
record ConnectionRoutes(EndUsers users) {

    private static final Set<String> FIELDS = Set.of("user", "principal", "revoke", "issuer");

    Future<JsonObject> list(AdminCall call) {
        require(call.visitor(), AclOperation.DESCRIBE, "listing connections needs Describe on the cluster");
        return ask(Connections.search(call.text("search").strip())).map(found -> {
            found.remove("issuers");
            found.getJsonArray("items").forEach(item -> hideForbidden((JsonObject) item, call.visitor()));
            return found;
        });
    }

    /** Removes the topics that the visitor may not describe, and the keys of those that it may not read. */
    private static void hideForbidden(JsonObject connection, Visitor visitor) {
        JsonArray shown = new JsonArray();
        for (Object it : connection.getJsonArray("subscriptions")) {
            JsonObject subscription = (JsonObject) it;
            String topic = subscription.getString("topic");
            if (visitor.sees(topic)) {
                shown.add(subscription);
                if (!UserPermissions.has(visitor, AclOperation.READ, ResourceType.TOPIC, topic)) {
                    subscription.remove("keys");
                }
            }
        }
        connection.put("subscriptions", shown);
    }

    Future<JsonObject> disconnect(AdminCall call) {
        Visitor admin = call.visitor();
        require(admin, AclOperation.ALTER, "disconnecting a user needs Alter on the cluster");
        // A misspelt field would otherwise disconnect more users, or revoke nothing.
        if (!FIELDS.containsAll(call.body().fieldNames())) {
            throw AdminException.invalid("the only fields are user, principal, revoke and issuer");
        }
        String user = call.required("user", String.class);
        if (user.isEmpty()) {
            throw AdminException.invalid("user must not be empty");
        }
        String principal = Objects.requireNonNullElse(call.field("principal", String.class), "");
        boolean revokes = Boolean.TRUE.equals(call.field("revoke", Boolean.class));
        String named = Objects.requireNonNullElse(call.field("issuer", String.class), "");
        if (!named.isEmpty() && !revokes) {
            throw AdminException.invalid("issuer needs revoke to be true");
        }
        if (!named.isEmpty() && Jwt.key(named, admin.access()).isEmpty()) {
            throw AdminException.invalid(
                    named + " cannot issue tokens; set issuer to the user as which your backend logs in");
        }
        if (revokes && users.revocations().isFull()) {
            throw new AdminException(Errors.POLICY_VIOLATION, "too many users were revoked within a day");
        }
        return ask(Connections.disconnect(user, principal)).compose(closed -> {
            JsonArray unreached = closed.getJsonArray("unreached");
            long total = closed.getLong("total");
            audit(
                    admin,
                    "DISCONNECT",
                    user,
                    (principal.isEmpty() ? "" : "principal=" + principal + " ") + "connections=" + total + " unreached="
                            + unreached);
            JsonArray issuers = revokes ? closed.getJsonArray("issuers") : new JsonArray();
            if (!named.isEmpty() && !issuers.contains(named)) {
                issuers = issuers.copy().add(named);
            }
            if (revokes && issuers.isEmpty()) {
                throw AdminException.invalid("no token was revoked, because no connection of " + user
                        + " with a token was found (" + total + " without one closed); set issuer to the user as which"
                        + " your backend logs in");
            }
            return Future.all(issuers.stream()
                            .map(issuer -> revoke(admin, (String) issuer, user))
                            .toList())
                    .map(JsonObject.of("disconnected", total, "revokedIssuers", issuers)
                            .put("partial", !unreached.isEmpty())
                            .put("unreached", unreached));
        });
    }

    private Future<Void> revoke(Visitor admin, String issuer, String user) {
        return users.revocations()
                .revoke(issuer, user)
                .onSuccess(durable -> audit(admin, "REVOKE_TOKENS", user, "issuer=" + issuer))
                .recover(why -> Future.failedFuture(new AdminException(
                        Errors.REQUEST_TIMED_OUT,
                        "the user was disconnected, but the revocation may not be stored: " + why.getMessage())));
    }

    private static void audit(Visitor admin, String operation, String user, String details) {
        admin.access()
                .audit(new AccessEvent(
                        admin.principal(), admin.host(), operation, "USER", user, Errors.NONE.name(), details));
    }

    private static void require(Visitor visitor, AclOperation operation, String message) {
        if (!visitor.mayOnCluster(operation)) {
            throw new AdminException(Errors.CLUSTER_AUTHORIZATION_FAILED, message);
        }
    }

    /** Sends a query to all nodes, adds up their responses, and names the nodes that gave none. */
    private Future<JsonObject> ask(JsonObject query) {
        Map<Integer, Future<JsonObject>> asked = users.audience().query(query);
        return Future.join(List.copyOf(asked.values())).transform(any -> {
            List<Integer> unreached = asked.entrySet().stream()
                    .filter(it -> it.getValue().failed())
                    .map(Map.Entry::getKey)
                    .toList();
            List<JsonObject> responses = asked.values().stream()
                    .filter(Future::succeeded)
                    .map(Future::result)
                    .toList();
            return Future.succeededFuture(Connections.merge(query, responses)
                    .put("partial", !unreached.isEmpty())
                    .put("unreached", new JsonArray(unreached)));
        });
    }
}
