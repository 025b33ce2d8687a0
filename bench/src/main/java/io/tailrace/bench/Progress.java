// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import io.tailrace.protocol.time.SteadyClock;
import java.io.OutputStream;
import java.io.PrintStream;

/** A one-line progress bar. It prints nothing without a terminal. */
final class Progress {

    private static final int BAR_WIDTH = 24;
    private static final long REDRAW_MS = 100;

    private final PrintStream out;
    private final boolean terminal;
    private final int stepCount;
    private int step = -1;
    private String title = "";
    private long drawnMs;

    Progress(PrintStream out, boolean terminal, int stepCount) {
        this.out = out;
        this.terminal = terminal;
        this.stepCount = stepCount;
    }

    static Progress silent() {
        return new Progress(new PrintStream(OutputStream.nullOutputStream()), false, 1);
    }

    /** Advances the progress bar to the next step, and shows its title. */
    void next(String title) {
        step++;
        again(title);
    }

    /** Shows a new title and resets the progress of the current step, without advancing to the next step. */
    void again(String title) {
        this.title = title;
        drawnMs = 0;
        at(0);
    }

    /** Reports the completed fraction of the current step. It is cheap enough to call every few thousand records. */
    void at(double done) {
        long nowMs = SteadyClock.nowMs();
        if (!terminal || nowMs - drawnMs < REDRAW_MS) {
            return;
        }
        drawnMs = nowMs;
        double all = Math.min(1, (step + Math.min(1, done)) / stepCount);
        int full = (int) (all * BAR_WIDTH);
        out.printf("\r\033[K%s%s %3.0f %%  %s", "█".repeat(full), "░".repeat(BAR_WIDTH - full), all * 100, title);
        out.flush();
    }

    void close() {
        if (terminal) {
            out.print("\r\033[K");
            out.flush();
        }
    }
}
