// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * What {@link Processing} does when the work on a record fails. Start with a factory method and add steps with {@link #then}.
 * After the last step the whole processing fails, and the record is delivered again when it restarts.
 *
 * <pre>{@code
 * retry(3, Duration.ofMillis(100)).then(deadLetter("orders-dead"))
 * }</pre>
 */
public final class OnFailure {

    sealed interface Step {}

    /** The first pause, which doubles with each attempt. */
    record Retry(int times, Duration pause) implements Step {}

    record DeadLetter(String topic) implements Step {}

    record Skip() implements Step {}

    record Stop() implements Step {}

    /** Where a program has chosen no rule. */
    static final OnFailure UNSAID = stop();

    private final List<Step> steps;

    private OnFailure(List<Step> steps) {
        this.steps = List.copyOf(steps);
    }

    /** The work is done again, up to that many times; after the pause, then after twice the pause, and so on. Later records of the same key wait, others do not. */
    public static OnFailure retry(int times, Duration pause) {
        return new OnFailure(List.of(new Retry(times, pause)));
    }

    /** The record is written to this topic as it came, with headers that say from where and why, and counts as done. */
    public static OnFailure deadLetter(String topic) {
        return new OnFailure(List.of(new DeadLetter(topic)));
    }

    /** The record counts as done; a line in the log names it. */
    public static OnFailure skip() {
        return new OnFailure(List.of(new Skip()));
    }

    /** The processing fails. */
    public static OnFailure stop() {
        return new OnFailure(List.of(new Stop()));
    }

    /** What comes next if this did not help. */
    public OnFailure then(OnFailure next) {
        List<Step> all = new ArrayList<>(steps);
        all.addAll(next.steps);
        return new OnFailure(all);
    }

    /**
     * What follows a failure.
     *
     * @param attempts so far
     * @param canPass whether another attempt may go well: not for bytes that cannot be deserialized
     * @return a {@link Retry} of one time and the pause before it, or another step
     */
    Step after(int attempts, boolean canPass) {
        int retries = attempts - 1;
        for (Step step : steps) {
            if (!(step instanceof Retry retry)) {
                return step;
            }
            if (canPass && retries < retry.times()) {
                return new Retry(1, retry.pause().multipliedBy(1L << Math.min(retries, 20)));
            }
            retries -= canPass ? retry.times() : 0;
        }
        return new Stop();
    }
}
