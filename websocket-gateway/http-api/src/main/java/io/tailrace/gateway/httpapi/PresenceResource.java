// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.httpapi;

import io.tailrace.gateway.http.Answers;
import io.tailrace.gateway.http.LargeAnswer;
import io.tailrace.gateway.login.Login;
import io.tailrace.gateway.loop.LoopDependencies;
import io.tailrace.gateway.presence.MemberList;
import io.tailrace.gateway.presence.Room;
import io.tailrace.gateway.websocket.SocketPresence;
import io.tailrace.gateway.wire.ServerFrames;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * {@code GET /v1/topics/:topic/presence}: lists the subscribers of a topic that have announced their presence, on all
 * nodes. The query parameter {@code key} limits the list to the subscribers of one record key.
 */
record PresenceResource(LoopDependencies shared) {

    /**
     * The heap memory to reserve for one response. It is enough for the longest member list, even if every member has
     * the largest allowed data.
     */
    private static final long HEAP_BYTES = 2 << 20;

    void mount(Router router) {
        Answers.get(router, "/v1/topics/:topic/presence").handler(this::get);
    }

    private void get(RoutingContext ctx) {
        String key = ctx.queryParams().get("key");
        SocketPresence.Found found = SocketPresence.find(
                shared,
                ctx.pathParam("topic"),
                key == null ? null : ByteBuffer.wrap(key.getBytes(StandardCharsets.UTF_8)),
                Login.visitor(ctx));
        Room room = found.room();
        if (room == null) {
            Answers.error(ctx.response(), found.error(), found.text());
            return;
        }
        // The list may wait for other nodes, so the memory is reserved only afterwards.
        shared.presence()
                .list(room)
                .onSuccess(list ->
                        LargeAnswer.send(ctx, HEAP_BYTES, LargeAnswer.JSON, () -> Future.succeededFuture(json(list))))
                .onFailure(ctx::fail);
    }

    private static Buffer json(MemberList list) {
        JsonArray members =
                new JsonArray(list.members().stream().map(ServerFrames::member).toList());
        return new JsonObject().put("members", members).put("more", list.more()).toBuffer();
    }
}
