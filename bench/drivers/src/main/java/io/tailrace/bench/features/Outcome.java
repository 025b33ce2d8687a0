// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.features;

import java.util.List;

/** What has become of a job. */
sealed interface Outcome {

    /** The usage with the least, the small and the tenfold input. The first is the job's fixed cost. A mere baseline skips the small input. */
    record Measured(Usage fixed, Usage small, Usage tenfold) implements Outcome {

        static Measured median(List<Measured> rounds) {
            return new Measured(
                    Usage.median(rounds.stream().map(Measured::fixed).toList()),
                    Usage.median(rounds.stream().map(Measured::small).toList()),
                    Usage.median(rounds.stream().map(Measured::tenfold).toList()));
        }
    }

    /** The input was too small to measure, so the job ran once, and its result was right. */
    record Checked() implements Outcome {}

    record NotRun(String missingTool) implements Outcome {}

    record Failed() implements Outcome {}
}
