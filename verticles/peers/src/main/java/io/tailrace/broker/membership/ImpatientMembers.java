// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.membership;

import com.hazelcast.cluster.Member;
import com.hazelcast.cluster.MembershipEvent;
import com.hazelcast.cluster.MembershipListener;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.core.LifecycleEvent;
import com.hazelcast.core.LifecycleListener;
import com.hazelcast.instance.impl.HazelcastInstanceProxy;
import com.hazelcast.instance.impl.Node;
import com.hazelcast.internal.cluster.impl.ClusterHeartbeatManager;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.List;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Members of earlier releases suspect a member after 5 s of silence, so they get a heartbeat every 2 s. Members of this release
 * get them at the interval of {@link HazelcastMembership}.
 */
public final class ImpatientMembers implements MembershipListener, LifecycleListener {

    private static final Logger LOG = LoggerFactory.getLogger(ImpatientMembers.class);

    /** What a patient member says of itself. */
    static final String PATIENT = "tailrace.patient";

    private static final long INTERVAL_S = 2;

    private final HazelcastInstance self;
    private final Node node;
    private final Method tell;

    /** Guarded by this. */
    private @Nullable ScheduledFuture<?> telling;

    private ImpatientMembers(HazelcastInstance self, Node node) {
        this.self = self;
        this.node = node;
        try {
            this.tell = ClusterHeartbeatManager.class.getDeclaredMethod("sendHeartbeat", Member.class);
            this.tell.setAccessible(true);
        } catch (NoSuchMethodException anotherVersion) {
            throw new IllegalStateException("this Hazelcast tells members otherwise that it lives", anotherVersion);
        }
    }

    /** To be called once for a member that has started; from any thread. */
    public static ImpatientMembers serve(HazelcastInstance member) {
        if (!(member instanceof HazelcastInstanceProxy proxy)) {
            throw new IllegalArgumentException("no member of Hazelcast's own: " + member);
        }
        ImpatientMembers served = new ImpatientMembers(member, proxy.getOriginal().node);
        member.getCluster().addMembershipListener(served);
        member.getLifecycleService().addLifecycleListener(served);
        served.look();
        return served;
    }

    /** Whether there are any. */
    synchronized boolean areServed() {
        return telling != null;
    }

    @Override
    public void memberAdded(MembershipEvent event) {
        look();
    }

    @Override
    public void memberRemoved(MembershipEvent event) {
        look();
    }

    @Override
    public void stateChanged(LifecycleEvent event) {
        // Members that were there before a merge are not reported as added.
        if (event.getState() == LifecycleEvent.LifecycleState.MERGED) {
            look();
        }
    }

    private synchronized void look() {
        boolean some = !impatient().isEmpty();
        ScheduledFuture<?> running = telling;
        if (some && running == null) {
            telling = node.getNodeEngine()
                    .getExecutionService()
                    .scheduleWithRepetition(this::tellAll, 0, INTERVAL_S, TimeUnit.SECONDS);
        } else if (!some && running != null) {
            running.cancel(false);
            telling = null;
        }
    }

    private List<Member> impatient() {
        return self.getCluster().getMembers().stream()
                .filter(it -> it.getAttribute(PATIENT) == null)
                .toList();
    }

    private void tellAll() {
        for (Member member : impatient()) {
            try {
                tell.invoke(node.getClusterService().getClusterHeartbeatManager(), member);
            } catch (IllegalAccessException | InvocationTargetException e) {
                LOG.warn("could not send a heartbeat to member {}", member, e);
            }
        }
    }
}
