// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.share;

import org.apache.kafka.common.protocol.Errors;

/**
 * The answer to a {@link ShareStateRequest}.
 *
 * @param stateEpoch the epoch that writes must carry
 * @param leaderEpoch the epoch of the last known leader, or -1
 * @param saved the stored state; meaningless with an error
 */
public record ShareStateAnswer(Errors error, String message, int stateEpoch, int leaderEpoch, SavedShare saved) {

    private static final SavedShare NOTHING = SavedShare.startingAt(SavedShare.UNDECIDED);

    public static ShareStateAnswer refused(Errors error) {
        return refused(error, String.valueOf(error.message()));
    }

    public static ShareStateAnswer refused(Errors error, String message) {
        return new ShareStateAnswer(error, message, 0, -1, NOTHING);
    }
}
