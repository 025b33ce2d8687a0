// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.controller.ControllerEffect.Append;
import io.tailrace.cluster.controller.ControllerEffect.Fail;
import io.tailrace.cluster.controller.ControllerEffect.Publish;
import io.tailrace.cluster.controller.ControllerEffect.Reply;
import io.tailrace.cluster.controller.ControllerEffect.Resign;
import io.tailrace.cluster.controller.ControllerEvent.AppendFailed;
import io.tailrace.cluster.controller.ControllerEvent.Committed;
import io.tailrace.cluster.controller.ControllerEvent.Ended;
import io.tailrace.cluster.controller.ControllerEvent.LeadershipChanged;
import io.tailrace.cluster.controller.ControllerEvent.Missed;
import io.tailrace.cluster.controller.ControllerEvent.PausesKnown;
import io.tailrace.cluster.controller.ControllerEvent.Restored;
import io.tailrace.cluster.controller.ControllerEvent.Submitted;
import io.tailrace.cluster.controller.ControllerEvent.Ticked;
import io.tailrace.cluster.controller.ControllerEvent.VotersKnown;
import io.tailrace.cluster.controller.Outbox.Answer;
import io.tailrace.cluster.machine.Machine;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigPolicy;
import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.ControllerReply.Refused;
import io.tailrace.cluster.metadata.ImageBuilder;
import io.tailrace.cluster.metadata.LogPosition;
import io.tailrace.cluster.metadata.MetadataFormatException;
import io.tailrace.cluster.metadata.MetadataRecord;
import io.tailrace.cluster.metadata.MetadataRecord.ClusterFormed;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.cluster.metadata.codec.ImageSnapshot;
import io.tailrace.cluster.metadata.codec.MetadataRecordCodec;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;

/**
 * Decides all changes of the cluster's metadata, and keeps its image. Every node runs one. The one on the leader of the metadata
 * log decides; the others apply the log.
 *
 * <p><b>Two images.</b> The <em>committed</em> image reflects the log, and is the only one that other components see. The
 * <em>drafted</em> image adds all decisions since. Requests are checked against the drafted image, so a second request for a
 * topic sees the first before that is on disk. Images share their structure, so a draft costs only its changes.
 *
 * <p><b>One entry at a time.</b> Decisions go to the {@link Outbox}, in order. Only one log entry is in flight. When it is
 * committed, all waiting decisions form the next entry (group commit). With several entries in flight, a Raft library might
 * reject one and accept the next, and the log would miss an earlier decision.
 *
 * <p><b>Replies wait.</b> A reply waits in the outbox behind all earlier decisions. So does an error: "already exists" must be
 * true on disk. The reply leaves in the step that commits the last of these entries, after their image is published.
 * Only a heartbeat that changes nothing is answered at once, so that a slow commit costs no lease.
 *
 * <p><b>Lost leadership or a failed append</b> empties the outbox and resets the draft to the committed image. Each waiting
 * request gets NOT_CONTROLLER; as in Kafka, its change may still be committed. After a failed append the controller waits for an
 * election, which settles whether the entry is in the log.
 *
 * <pre>
 * state      | Submitted         | Committed                         | LeadershipChanged to us      | ... to another | AppendFailed
 * following  | NOT_CONTROLLER    | apply, publish                    | leading; publish; form       | publish        | -
 * leading    | decide, append    | apply, publish, reply, append     | publish; new term: lead anew | following      | following, resign
 * failed     | NOT_CONTROLLER    | -                                 | -                            | -              | -
 * </pre>
 *
 * <p>The host supplies the time, which must be monotonic. Only differences matter, for the sessions of nodes ({@link Sessions}).
 */
public final class Controller implements Machine<ControllerEvent, ControllerEffect> {

    /**
     * The maximum size of the metadata records that wait to be committed. Above it, the controller rejects requests.
     */
    static final int MAX_OUTBOX_BYTES = 64 << 20;

    private static final int NO_NODE = -1;

    private enum State {
        FOLLOWING,
        LEADING,
        FAILED
    }

    private final ControllerConfig config;
    private final Decisions decisions;
    private final Outbox outbox = new Outbox();
    private final PendingElections elections = new PendingElections();
    private State state = State.FOLLOWING;
    private long term;

    private LogPosition position = LogPosition.START;
    private ClusterImage committed = ClusterImage.empty("");
    private ClusterImage drafted = committed;

    public Controller(ControllerConfig config, ConfigPolicy policy) {
        this.config = config;
        this.decisions = new Decisions(config, policy);
    }

    @Override
    public List<ControllerEffect> step(ControllerEvent event, long nowMs) {
        List<ControllerEffect> effects = new ArrayList<>();
        try {
            switch (event) {
                case Submitted it -> submitted(it, nowMs, effects);
                case Ticked it -> ticked(nowMs, effects);
                case VotersKnown it -> decisions.voters(it.voters());
                case PausesKnown it -> decisions.pauses(it.pausesMs());
                case Ended it -> {
                    decisions.ended(it.nodeId(), nowMs);
                    ticked(nowMs, effects);
                }
                case Missed it -> {
                    if (state == State.LEADING
                            && it.report().term() == term
                            && decisions.missed(it.report(), drafted, nowMs)) {
                        ticked(nowMs, effects);
                    }
                }
                case LeadershipChanged it -> leadershipChanged(it, nowMs, effects);
                case Committed it -> committed(it, effects);
                case Restored it -> restored(it, effects);
                case AppendFailed it -> appendFailed(it, effects);
            }
        } catch (MetadataFormatException e) {
            fail("The metadata log cannot be read: " + e.getMessage(), effects);
        }
        return effects;
    }

    /** Returns the image of the committed entries that were applied so far. */
    ClusterImage image() {
        return committed;
    }

    private void submitted(Submitted it, long nowMs, List<ControllerEffect> effects) {
        if (state != State.LEADING) {
            refuse(it.requestId(), Errors.NOT_CONTROLLER, "This node does not lead the metadata log.", effects);
            return;
        }
        if (outbox.bytes() > MAX_OUTBOX_BYTES) {
            refuse(
                    it.requestId(),
                    Errors.THROTTLING_QUOTA_EXCEEDED,
                    "Too many metadata changes are waiting to be written; try again later.",
                    effects);
            return;
        }
        Draft draft = new Draft(drafted);
        ControllerReply reply = decisions.decide(it.request(), it.seed(), nowMs, draft);
        if (!Decisions.isDryRun(it.request())) {
            drafted = draft.image();
            outbox.add(draft.units());
        }
        if (reply instanceof ControllerReply.LeadersElected elected) {
            elections.add(it.requestId(), elected, drafted);
        } else if (draft.units().isEmpty() && decisions.onlyRenews(it.request(), reply, committed)) {
            effects.add(new Reply(it.requestId(), reply, committed.version()));
        } else {
            outbox.add(new Answer(it.requestId(), reply));
        }
        flush(effects);
    }

    private void ticked(long nowMs, List<ControllerEffect> effects) {
        if (state != State.LEADING || outbox.bytes() > MAX_OUTBOX_BYTES) {
            return;
        }
        Draft draft = new Draft(drafted);
        decisions.tick(nowMs, draft);
        drafted = draft.image();
        outbox.add(draft.units());
        flush(effects);
    }

    private void leadershipChanged(LeadershipChanged it, long nowMs, List<ControllerEffect> effects) {
        if (state == State.FAILED) {
            return;
        }
        boolean lead = it.leaderId() == config.nodeId();

        if (!lead) {
            abandon("Another node now leads the metadata log.", effects);
        } else if (it.term() > term) {
            // A leader that was paused can win the next election without noticing that it had lost the role. Its
            // uncommitted decisions from the old term must still be discarded.
            abandon("The metadata log has had an election.", effects);
        }
        publish(committed.withController(it.leaderId()), effects);
        if (lead && state == State.FOLLOWING) {
            state = State.LEADING;
            term = it.term();
            discardDraft();
            decisions.begin(committed, term, nowMs);
            form(effects);
        }
    }

    /** Writes the initial records of a new log, or verifies the cluster id of an existing one. */
    private void form(List<ControllerEffect> effects) {
        List<MetadataRecord> restored = config.restored();
        if (committed.version() < restored.size()) {
            // The metadata from the backup may take several log entries, and an earlier leader may have written some of
            // them. The image version is the number of records written so far, so continue there.
            Draft rest = new Draft(drafted);
            rest.emitEach(restored.subList((int) committed.version(), restored.size()));
            drafted = rest.image();
            outbox.add(rest.units());
            flush(effects);
            return;
        }
        if (committed.version() > 0) {
            if (!committed.clusterId().equals(config.clusterId())) {
                fail(
                        "The metadata log belongs to cluster " + committed.clusterId() + ", this node to cluster "
                                + config.clusterId() + ".",
                        effects);
            }
            return;
        }
        List<MetadataRecord> records = new ArrayList<>();
        records.add(new ClusterFormed(config.clusterId()));
        records.addAll(decisions.initialFeatures());
        Draft draft = new Draft(drafted);
        Outcome outcome = draft.emit(records);
        if (!outcome.isOk()) {
            throw new IllegalStateException("the initial records of the cluster were rejected: " + outcome);
        }
        drafted = draft.image();
        outbox.add(draft.units());
        flush(effects);
    }

    private void committed(Committed it, List<ControllerEffect> effects) {
        if (state == State.FAILED) {
            return;
        }
        if (it.position().index() <= position.index()) {
            throw new IllegalStateException("entry " + it.position() + " is committed after " + position);
        }
        if (state == State.LEADING && it.position().term() > term) {
            abandon("Another node now leads the metadata log.", effects);
        }
        if (state == State.LEADING && !outbox.isInFlight(it.entry())) {
            fail("Entry " + it.position() + " was written by another node while this node leads.", effects);
            return;
        }
        position = it.position();
        publish(ImageBuilder.apply(committed, MetadataRecordCodec.decodeEntry(it.entry())), effects);
        if (state == State.LEADING) {
            reply(outbox.settled(), effects);
            flush(effects);
            if (drafted.version() == committed.version()) {
                drafted = committed; // both images have the same content, so keep only one in memory
            }
        } else {
            drafted = committed;
        }
    }

    private void restored(Restored it, List<ControllerEffect> effects) {
        if (state == State.FAILED) {
            return;
        }
        position = it.position();
        publish(ImageSnapshot.decode(it.snapshot()).withController(committed.controllerId()), effects);
        discardDraft();
    }

    private void appendFailed(AppendFailed it, List<ControllerEffect> effects) {
        if (state == State.LEADING && it.term() == term) {
            abandon("The change could not be written to the metadata log: " + it.reason(), effects);
            publish(committed.withController(NO_NODE), effects);
            effects.add(new Resign(it.reason()));
        }
    }

    private void flush(List<ControllerEffect> effects) {
        elections.removeEnded(drafted).forEach(outbox::add);
        if (outbox.isIdle()) {
            reply(outbox.answersInFront(), effects);
            outbox.nextEntry().ifPresent(entry -> effects.add(new Append(term, entry)));
        }
    }

    private void publish(ClusterImage image, List<ControllerEffect> effects) {
        committed = image;
        effects.add(new Publish(position, image));
    }

    private void reply(List<Answer> answers, List<ControllerEffect> effects) {
        for (Answer answer : answers) {
            effects.add(new Reply(answer.requestId(), answer.reply(), committed.version()));
        }
    }

    private void refuse(long requestId, Errors error, String message, List<ControllerEffect> effects) {
        effects.add(new Reply(requestId, new Refused(Outcome.refused(error, message)), committed.version()));
    }

    private void abandon(String why, List<ControllerEffect> effects) {
        elections.clear().forEach(requestId -> refuse(requestId, Errors.NOT_CONTROLLER, why, effects));
        for (Answer answer : outbox.clear()) {
            refuse(answer.requestId(), Errors.NOT_CONTROLLER, why, effects);
        }
        if (state == State.LEADING) {
            state = State.FOLLOWING;
        }
        discardDraft();
    }

    private void discardDraft() {
        drafted = committed;
        decisions.reset(committed);
    }

    private void fail(String reason, List<ControllerEffect> effects) {
        abandon(reason, effects);
        state = State.FAILED;
        effects.add(new Fail(reason));
    }
}
