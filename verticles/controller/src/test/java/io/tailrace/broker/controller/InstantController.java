// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.controller;

import io.tailrace.cluster.controller.Controller;
import io.tailrace.cluster.controller.ControllerConfig;
import io.tailrace.cluster.controller.ControllerEffect;
import io.tailrace.cluster.controller.ControllerEvent;
import io.tailrace.cluster.controller.TopicIds;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigPolicy;
import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.LogPosition;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/** The real controller with a log in memory that commits at once; its clock stands still. Safe from any thread. */
public class InstantController implements ControllerClient, MetadataView {

    private final Controller controller;
    private final int nodeId;
    private final Deque<ControllerEvent> events = new ArrayDeque<>();
    private final List<Consumer<ClusterImage>> listeners = new CopyOnWriteArrayList<>();
    private volatile ClusterImage image = ClusterImage.empty("");
    private final Map<Long, Promise<ControllerReply>> pending = new HashMap<>();
    private long index;
    private long requests;

    public InstantController(ControllerConfig config, ConfigPolicy policy) {
        controller = new Controller(config, policy);
        nodeId = config.nodeId();
        run(new ControllerEvent.LeadershipChanged(1, config.nodeId()));
    }

    /** Returns the reply at once. An election that waits for a handover needs {@link #submit}. */
    public final ControllerReply ask(ControllerRequest request) {
        return Objects.requireNonNull(decide(request).result(), "the controller has deferred its reply");
    }

    private synchronized Future<ControllerReply> decide(ControllerRequest request) {
        Promise<ControllerReply> reply = Promise.promise();
        pending.put(++requests, reply);
        run(new ControllerEvent.Submitted(requests, request, new TopicIds.Seed(requests * 31, requests * 17)));
        return reply.future();
    }

    private void run(ControllerEvent event) {
        events.add(event);
        while (!events.isEmpty()) {
            for (ControllerEffect effect : controller.step(events.remove(), 0)) {
                switch (effect) {
                    case ControllerEffect.Append it ->
                        events.add(new ControllerEvent.Committed(new LogPosition(1, index++), it.entry()));
                    case ControllerEffect.Reply it ->
                        pending.remove(it.requestId()).complete(it.reply());
                    case ControllerEffect.Publish it -> {
                        image = it.image();
                        listeners.forEach(listener -> listener.accept(image));
                    }
                    default -> throw new AssertionError(effect.toString());
                }
            }
        }
    }

    /** Another node controls for a moment, and then this one again. */
    public final synchronized void leadAnew() {
        run(new ControllerEvent.LeadershipChanged(1, Integer.MAX_VALUE));
        run(new ControllerEvent.LeadershipChanged(1, nodeId));
    }

    /** Whether the node is let go on. */
    public final void fence(int node, long brokerEpoch, boolean fenced) {
        ControllerReply unused = ask(new ControllerRequest.FenceBroker(node, brokerEpoch, fenced));
    }

    @Override
    public final Future<ControllerReply> submit(ControllerRequest request, long timeoutMs) {
        return decide(request);
    }

    @Override
    public final ClusterImage image() {
        return image;
    }

    @Override
    public final void onChange(Consumer<ClusterImage> listener) {
        listeners.add(listener);
    }
}
