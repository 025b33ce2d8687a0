// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.membership;

import com.hazelcast.internal.util.Clock;
import io.tailrace.protocol.time.SteadyClock;

/**
 * A monotonic clock for Hazelcast, which instantiates it by reflection. By default, Hazelcast times heartbeats with the system clock,
 * so a clock step can make a member suspect all others.
 */
public final class MemberClock extends Clock.ClockImpl {

    /** Hazelcast reads the property once, when it first needs the time. */
    static void install() {
        System.setProperty("com.hazelcast.clock.impl", MemberClock.class.getName());
    }

    @Override
    protected long currentTimeMillis() {
        return SteadyClock.nowMs();
    }

    @Override
    protected long toSystemCurrentTimeMillis(long millis) {
        return SteadyClock.toSystemMs(millis);
    }
}
