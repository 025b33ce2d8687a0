// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.membership;

import com.hazelcast.internal.util.Clock;
import io.tailrace.protocol.time.SteadyClock;

/**
 * Gives Hazelcast the steady clock. It measures the age of heartbeats by the system clock, and can miss a step of that clock. A member
 * then suspects all others. Hazelcast creates this class by its name.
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
