// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends the changes of this node's presence members to one node before 0.6.0, with one message in flight at a time. Belongs to
 * one event loop.
 */
final class PeerLink {

    /** The maximum number of members in one message, which keeps it below half a MiB. */
    private static final int AT_ONCE = 200;

    private final Function<String, @Nullable Member> members;
    private final Supplier<Collection<String>> all;
    private final Function<JsonObject, Future<Boolean>> ask;
    private final Set<String> changed = new LinkedHashSet<>();
    private String run = "";
    private boolean begins;
    private boolean busy;

    /**
     * @param members looks up a member by id; returns null if it has left
     * @param all the ids of this node's members
     * @param ask sends a message; the reply is false if the other node needs all members again
     */
    PeerLink(
            Function<String, @Nullable Member> members,
            Supplier<Collection<String>> all,
            Function<JsonObject, Future<Boolean>> ask) {
        this.members = members;
        this.all = all;
        this.ask = ask;
    }

    /** Sends the other node an update about a member that has joined, changed or left. */
    void changed(String id) {
        if (!run.isEmpty()) {
            changed.add(id);
            send();
        }
    }

    /**
     * Sends a heartbeat to the other node. If that node's state is unknown, as at first or after a failure, this begins
     * a full resend of all members.
     */
    void beat() {
        if (!busy) {
            if (run.isEmpty()) {
                run = UUID.randomUUID().toString();
                begins = true;
                changed.clear();
                changed.addAll(all.get());
            }
            say();
        }
    }

    private void send() {
        if (!busy && !changed.isEmpty()) {
            say();
        }
    }

    private void say() {
        JsonArray in = new JsonArray();
        JsonArray out = new JsonArray();
        Iterator<String> ids = changed.iterator();
        for (int i = 0; i < AT_ONCE && ids.hasNext(); i++) {
            String id = ids.next();
            Member member = members.apply(id);
            if (member == null) {
                out.add(id);
            } else {
                in.add(PeerMembers.json(member));
            }
            ids.remove();
        }
        JsonObject message = new JsonObject()
                .put("run", run)
                .put("begins", begins)
                .put("in", in)
                .put("out", out)
                .put("more", !changed.isEmpty());
        begins = false;
        busy = true;
        ask.apply(message).onComplete(answer -> {
            busy = false;
            if (answer.succeeded() && answer.result()) {
                send();
                return;
            }
            run = "";
            changed.clear();
            if (answer.succeeded()) {
                // The other node has replied that it lacks our members, so resend them all now. If the request has
                // failed instead, the next heartbeat does that.
                beat();
            }
        });
    }
}
