// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

/**
 * Limits the rate of bytes or other units. By default the bucket holds the tokens of one second. While the balance is
 * positive a caller may take any amount, and the excess becomes a debt. So a batch larger than the bucket passes and is
 * paid for afterwards, and the average rate holds.
 *
 * <p>Not thread-safe. Times are milliseconds of any one clock; the bucket does not refill while that clock is behind an
 * earlier reading.
 */
public final class TokenBucket {

    /** No limit. */
    public static final long UNLIMITED = Long.MAX_VALUE;

    private final int burstSeconds;
    private long bytesPerSecond = UNLIMITED;
    private double bytes;
    private long filledMs = Long.MIN_VALUE;

    public TokenBucket() {
        this(1);
    }

    /**
     * @param burstSeconds the capacity, in seconds at the configured rate
     */
    public TokenBucket(int burstSeconds) {
        this.burstSeconds = burstSeconds;
    }

    /** Sets the rate, which must be at least 1 byte per second. A bucket that had no rate before starts full. */
    public void rate(long newBytesPerSecond, long nowMs) {
        if (newBytesPerSecond < 1) {
            throw new IllegalArgumentException("a rate of " + newBytesPerSecond + " bytes per second");
        }
        if (bytesPerSecond == UNLIMITED) {
            bytes = (double) newBytesPerSecond * burstSeconds;
            filledMs = nowMs;
        } else {
            fill(nowMs);
        }
        bytesPerSecond = newBytesPerSecond;
        bytes = Math.min(bytes, (double) newBytesPerSecond * burstSeconds);
    }

    public boolean isLimited() {
        return bytesPerSecond != UNLIMITED;
    }

    /** Returns the time at which tokens may be taken; {@code nowMs} if they may be taken now. */
    public long openAtMs(long nowMs) {
        if (!isLimited()) {
            return nowMs;
        }
        fill(nowMs);
        return bytes > 0 ? nowMs : nowMs + (long) Math.ceil((1 - bytes) * 1_000 / bytesPerSecond);
    }

    /** Returns the balance, which is negative while there is a debt. */
    public long balance(long nowMs) {
        fill(nowMs);
        return (long) bytes;
    }

    /** Takes tokens. The balance may become negative. */
    public void take(long taken, long nowMs) {
        if (isLimited()) {
            fill(nowMs);
            bytes -= taken;
        }
    }

    private void fill(long nowMs) {
        if (nowMs > filledMs) {
            bytes = Math.min(
                    (double) bytesPerSecond * burstSeconds,
                    bytes + (nowMs - filledMs) * (double) bytesPerSecond / 1_000);
            filledMs = nowMs;
        }
    }
}
