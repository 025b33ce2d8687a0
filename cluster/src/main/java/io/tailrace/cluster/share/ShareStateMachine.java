// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.share;

import io.tailrace.cluster.coordinator.CoordinatorRecord;
import io.tailrace.cluster.coordinator.CoordinatorState;
import io.tailrace.cluster.coordinator.Growth;
import io.tailrace.cluster.coordinator.JournaledMap;
import io.tailrace.cluster.coordinator.Turn;
import io.tailrace.cluster.coordinator.UndoJournal;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.share.generated.ShareSnapshotKey;
import org.apache.kafka.coordinator.share.generated.ShareSnapshotValue;
import org.apache.kafka.coordinator.share.generated.ShareUpdateKey;
import org.apache.kafka.coordinator.share.generated.ShareUpdateValue;

/**
 * The saved progress of share groups, on one partition of {@code __share_group_state}.
 *
 * <p>Two epochs fence writers. The state epoch rises when a group's first member or an administrator initializes its state in a
 * partition. The leader epoch is that of the partition that the group reads. A writer with an older epoch gets an error and reads
 * the current state.
 */
public final class ShareStateMachine implements CoordinatorState<ShareStateRequest, ShareStateAnswer, Void> {

    /** The estimated heap size of one share-partition, and of each range of records in it. */
    private static final int SHARE_BYTES = 250;

    private static final int RANGE_BYTES = 52;

    private final JournaledMap<ShareKey, StoredShare> shares;

    public ShareStateMachine(UndoJournal journal) {
        this.shares = new JournaledMap<>(
                journal,
                (key, stored) -> SHARE_BYTES
                        + 2L * key.groupId().length()
                        + (long) RANGE_BYTES * stored.saved().batches().size());
    }

    @Override
    public Growth growth(ShareStateRequest request) {
        return request instanceof ShareStateRequest.Initialise it && !shares.containsKey(it.key())
                ? Growth.NEW_ENTRY
                : Growth.NONE;
    }

    @Override
    public void decide(ShareStateRequest request, long ticket, Turn<ShareStateAnswer, Void> turn) {
        ShareStateAnswer answer =
                switch (request) {
                    case ShareStateRequest.Initialise it -> initialise(it, turn);
                    case ShareStateRequest.Read it -> read(it, turn);
                    case ShareStateRequest.Write it -> write(it, turn);
                    case ShareStateRequest.Delete it -> {
                        if (shares.containsKey(it.key())) {
                            turn.persist(ShareStateRecords.gone(it.key()));
                        }
                        yield ShareStateAnswer.refused(Errors.NONE, "");
                    }
                    case ShareStateRequest.DropTopics it -> {
                        List<ShareKey> gone = shares.keys().stream()
                                .filter(key -> it.topics().contains(key.topicId()))
                                .sorted(Comparator.comparing(ShareKey::toString))
                                .toList();
                        gone.forEach(key -> {
                            turn.persist(ShareStateRecords.gone(key));
                            turn.divide();
                        });
                        yield ShareStateAnswer.refused(Errors.NONE, "");
                    }
                };
        turn.reply(ticket, answer);
    }

    private ShareStateAnswer initialise(ShareStateRequest.Initialise it, Turn<ShareStateAnswer, Void> turn) {
        if (it.startOffset() < SavedShare.UNDECIDED) {
            return ShareStateAnswer.refused(Errors.INVALID_REQUEST, "There is no offset " + it.startOffset() + ".");
        }
        StoredShare stored = shares.get(it.key());
        if (stored != null && it.stateEpoch() < stored.stateEpoch()) {
            return ShareStateAnswer.refused(
                    Errors.FENCED_STATE_EPOCH, "The state was initialized again with another epoch.");
        }
        if (stored != null && (it.stateEpoch() == stored.stateEpoch() || it.startOffset() == SavedShare.UNDECIDED)) {
            // This is a retry, or the request has no start offset. Either way the stored state is kept.
            return answer(stored);
        }
        StoredShare next = new StoredShare(
                stored == null ? 0 : stored.snapshotEpoch() + 1,
                it.stateEpoch(),
                stored == null ? ShareStateRequest.ANY_LEADER : stored.leaderEpoch(),
                turn.nowMs(),
                SavedShare.startingAt(it.startOffset()));
        return persisted(it.key(), next, turn);
    }

    private ShareStateAnswer read(ShareStateRequest.Read it, Turn<ShareStateAnswer, Void> turn) {
        StoredShare stored = shares.get(it.key());
        if (stored == null) {
            return unknown();
        }
        if (it.leaderEpoch() == ShareStateRequest.ANY_LEADER || it.leaderEpoch() == stored.leaderEpoch()) {
            return answer(stored);
        }
        return it.leaderEpoch() < stored.leaderEpoch()
                ? fencedLeader()
                : persisted(it.key(), stored.with(it.leaderEpoch(), stored.saved()), turn);
    }

    private ShareStateAnswer write(ShareStateRequest.Write it, Turn<ShareStateAnswer, Void> turn) {
        if (!it.update().isValid()) {
            return ShareStateAnswer.refused(Errors.INVALID_REQUEST, "The state has invalid offsets.");
        }
        StoredShare stored = shares.get(it.key());
        if (stored == null) {
            return unknown();
        }
        if (it.stateEpoch() != stored.stateEpoch()) {
            return ShareStateAnswer.refused(
                    Errors.FENCED_STATE_EPOCH, "The state was initialized again with another epoch.");
        }
        if (it.leaderEpoch() != ShareStateRequest.ANY_LEADER && it.leaderEpoch() < stored.leaderEpoch()) {
            return fencedLeader();
        }
        return persisted(it.key(), stored.with(it.leaderEpoch(), stored.updated(it.update())), turn);
    }

    private static ShareStateAnswer unknown() {
        return ShareStateAnswer.refused(
                Errors.INVALID_REQUEST, "The group does not read this partition: it was not initialized.");
    }

    private static ShareStateAnswer fencedLeader() {
        return ShareStateAnswer.refused(Errors.FENCED_LEADER_EPOCH, "The partition has a newer leader.");
    }

    private static ShareStateAnswer persisted(ShareKey key, StoredShare next, Turn<ShareStateAnswer, Void> turn) {
        turn.persist(ShareStateRecords.written(key, next, turn.nowMs()));
        return answer(next);
    }

    private static ShareStateAnswer answer(StoredShare stored) {
        return new ShareStateAnswer(Errors.NONE, "", stored.stateEpoch(), stored.leaderEpoch(), stored.saved());
    }

    @Override
    public void apply(CoordinatorRecord record, long producerId) {
        switch (record.key()) {
            case ShareSnapshotKey it -> {
                ShareKey key = new ShareKey(it.groupId(), it.topicId(), it.partition());
                if (record.value() instanceof ShareSnapshotValue value) {
                    shares.put(key, ShareStateRecords.read(value));
                } else {
                    shares.remove(key);
                }
            }
            case ShareUpdateKey it -> {
                ShareKey key = new ShareKey(it.groupId(), it.topicId(), it.partition());
                StoredShare stored = shares.get(key);
                if (stored != null && record.value() instanceof ShareUpdateValue value) {
                    shares.put(key, stored.with(value.leaderEpoch(), stored.updated(ShareStateRecords.read(value))));
                }
            }
            default -> {} // a record type of a later release
        }
    }

    /** Prints the replicated state, so that tests can compare two machines. */
    @Override
    public String toString() {
        Map<String, StoredShare> sorted = new TreeMap<>();
        shares.asMap().forEach((key, stored) -> sorted.put(key.toString(), stored));
        return sorted.toString();
    }
}
