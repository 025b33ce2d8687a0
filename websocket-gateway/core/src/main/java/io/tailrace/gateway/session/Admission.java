// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.session;

/**
 * Limits the rate of new connections when many clients reconnect at once, for example after a node failed. It is a
 * token bucket, stored as the time at which it is full again (the virtual scheduling of ITU-T I.371). If it is empty, a
 * client waits until its token is added. If too many wait, the client gets a time to retry. These times are spaced out,
 * so clients return no faster than they can be admitted.
 *
 * <p>The class does no I/O and reads no clock. It belongs to one event loop.
 */
public final class Admission {

    /** The maximum {@code Retry-After}. */
    static final int MAX_RETRY_S = 120;

    private static final long SECOND_NS = 1_000_000_000L;

    private final long eachNs;
    private final long burstNs;
    private final long waitNs;

    /** The time at which the token bucket will be full again, if no further client takes a token. */
    private long fullNs;

    /**
     * The number of clients that were rejected since a client was last admitted without delay. It spreads out their
     * retry times.
     */
    private long sentAway;

    /**
     * The limits on new connections.
     *
     * @param perSecond tokens that are added each second; at least 1
     * @param burst tokens in a full bucket; at least 1
     * @param held how many clients may wait for a token; each holds the state of an unopened connection
     */
    public record Terms(int perSecond, int burst, int held) {}

    /**
     * Starts with a full token bucket.
     *
     * @param nowNs the current time, from the same clock as for {@link #step}
     */
    public Admission(Terms terms, long nowNs) {
        this.eachNs = SECOND_NS / terms.perSecond();
        this.burstNs = terms.burst() * eachNs;
        this.waitNs = terms.held() * eachNs;
        this.fullNs = nowNs;
    }

    /** The decision about a new connection. */
    public sealed interface Verdict {

        /**
         * The client is admitted.
         *
         * @param waitNs the delay before its handshake may continue; 0 for none
         */
        record Enter(long waitNs) implements Verdict {}

        /**
         * The client is rejected.
         *
         * @param retryAfterS the seconds after which it should retry; at least 1
         */
        record Later(int retryAfterS) implements Verdict {}
    }

    /**
     * Decides about a new connection.
     *
     * @param nowNs the time, from a monotonic clock
     */
    public Verdict step(long nowNs) {
        long behindNs = Math.max(0, fullNs - nowNs) + eachNs - burstNs;
        if (behindNs > waitNs) {
            sentAway++;
            long seconds = Math.ceilDiv(behindNs + sentAway * eachNs, SECOND_NS);
            return new Verdict.Later((int) Math.min(MAX_RETRY_S, seconds));
        }
        fullNs = nowNs + behindNs + burstNs;
        if (behindNs > 0) {
            return new Verdict.Enter(behindNs);
        }
        sentAway = 0;
        return new Verdict.Enter(0);
    }

    /** Returns how long it takes to admit this many clients if the token bucket is empty. */
    public long spreadMs(int count) {
        return count * eachNs / 1_000_000;
    }
}
