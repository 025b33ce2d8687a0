// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.tailrace.broker.time.Metronome;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import java.util.List;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns once if the cluster stays at two voters. One that grows or shrinks has two for a moment, which needs no warning. */
final class TwoVotersWarning extends VerticleBase {

    private static final Logger LOG = LoggerFactory.getLogger(TwoVotersWarning.class);

    private static final long INTERVAL_MS = 60_000;
    static final int CHECKS = 5;

    private final Supplier<List<Integer>> voters;
    private int checks;

    TwoVotersWarning(Supplier<List<Integer>> voters) {
        this.voters = voters;
    }

    @Override
    public Future<?> start() {
        Metronome.setPeriodic(vertx, INTERVAL_MS, () -> {
            if (check()) {
                LOG.warn(
                        "the cluster has two voters, so it tolerates the stop of neither: the other would have no controller."
                                + " With only two nodes, groups could not commit either. Run three voters");
            }
        });
        return Future.succeededFuture();
    }

    /** Returns true if the warning is due now. */
    boolean check() {
        checks = voters.get().size() == 2 ? checks + 1 : 0;
        return checks == CHECKS;
    }
}
