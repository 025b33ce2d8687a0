// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.quorum;

import io.tailrace.broker.quorum.QuorumConfig.Voter;
import io.tailrace.broker.time.DescriptorShortage;
import io.tailrace.cluster.metadata.LogPosition;
import io.tailrace.cluster.metadata.MetadataLog;
import io.tailrace.log.disk.SyncedFile;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.exceptions.StateMachineException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.MD5FileUtil;
import org.jspecify.annotations.Nullable;

/**
 * Passes the entries that Ratis commits to the listener, and tracks only its position. The listener holds the state. It
 * applies entries on its own thread and may lag, so a snapshot is taken at the listener's position.
 */
final class QuorumStateMachine extends BaseStateMachine {

    /** An entry that this node may append only as the leader of {@code term}. The term is not stored with it. */
    record Entry(long term, ByteString content) implements Message {
        @Override
        public ByteString getContent() {
            return content;
        }
    }

    private final MetadataLog.Listener listener;
    private final Runnable onApplied;
    private final SnapshotFolder snapshots = new SnapshotFolder();
    private volatile boolean closing;
    private volatile long bytesSinceSnapshot;

    /** @param onApplied runs after each entry; must not block */
    QuorumStateMachine(MetadataLog.Listener listener, Runnable onApplied) {
        this.listener = listener;
        this.onApplied = onApplied;
    }

    /** Ignores all further notifications from Ratis. */
    void closing() {
        closing = true;
    }

    /** Returns the size of the entries since the last snapshot. */
    long bytesSinceSnapshot() {
        return bytesSinceSnapshot;
    }

    @Override
    public void initialize(RaftServer server, RaftGroupId group, RaftStorage storage) throws IOException {
        super.initialize(server, group, storage);
        getLifeCycle().startAndTransition(() -> {
            snapshots.init(storage);
            load();
        });
    }

    @Override
    public void pause() {
        getLifeCycle().transition(LifeCycle.State.PAUSING);
        getLifeCycle().transition(LifeCycle.State.PAUSED);
    }

    /** Loads a snapshot that another voter has sent. */
    @Override
    public void reinitialize() throws IOException {
        snapshots.loadLatestSnapshot();
        load();
        if (getLifeCycleState() == LifeCycle.State.PAUSED) {
            getLifeCycle().transition(LifeCycle.State.STARTING);
            getLifeCycle().transition(LifeCycle.State.RUNNING);
        }
    }

    private void load() throws IOException {
        SingleFileSnapshotInfo snapshot = snapshots.getLatestSnapshot();
        if (snapshot == null) {
            return;
        }
        byte[] bytes = DescriptorShortage.retry(
                () -> Files.readAllBytes(snapshot.getFile().getPath()));
        listener.onRestored(new LogPosition(snapshot.getTerm(), snapshot.getIndex()), bytes);
        setLastAppliedTermIndex(snapshot.getTermIndex());
    }

    /** Ratis calls this on the leader under its server's lock, so the term cannot change before the append. */
    @Override
    public TransactionContext preAppendTransaction(TransactionContext transaction) throws IOException {
        if (transaction.getClientRequest().getMessage() instanceof Entry entry && entry.term() != term()) {
            boolean stepsDown = false;
            throw new StateMachineException("the entry was decided in the earlier term " + entry.term(), stepsDown);
        }
        return transaction;
    }

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
        LogEntryProto entry = transaction.getLogEntry();
        byte[] bytes = entry.getStateMachineLogEntry().getLogData().toByteArray();
        bytesSinceSnapshot += bytes.length;
        listener.onCommitted(new LogPosition(entry.getTerm(), entry.getIndex()), bytes);
        updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
        onApplied.run();
        return CompletableFuture.completedFuture(Message.EMPTY);
    }

    @Override
    public StateMachineStorage getStateMachineStorage() {
        return snapshots;
    }

    @Override
    public long takeSnapshot() throws IOException {
        MetadataLog.Snapshot snapshot = listener.snapshot();
        LogPosition position = snapshot.position();
        SingleFileSnapshotInfo latest = snapshots.getLatestSnapshot();
        bytesSinceSnapshot = 0;
        if (position.index() < 0) {
            return RaftLog.INVALID_LOG_INDEX;
        }
        if (latest != null && latest.getIndex() >= position.index()) {
            return latest.getIndex();
        }
        File file = snapshots.getSnapshotFile(position.term(), position.index());
        SyncedFile.write(file.toPath(), snapshot.bytes());
        MD5Hash digest = saveDigest(file);
        SyncedFile.syncFolderOf(file.toPath());
        snapshots.updateLatestSnapshot(new SingleFileSnapshotInfo(
                new FileInfo(file.toPath(), digest), TermIndex.valueOf(position.term(), position.index())));
        return position.index();
    }

    /**
     * Writes a snapshot's checksum file. Converts the unchecked exception of a full disk to an {@link IOException},
     * after which Ratis (3.3.0) retries the snapshot instead of closing the log.
     */
    private static MD5Hash saveDigest(File snapshot) throws IOException {
        try {
            return MD5FileUtil.computeAndSaveMd5ForFile(snapshot);
        } catch (IllegalStateException fullDisk) {
            throw new IOException("cannot write the checksum of " + snapshot, fullDisk);
        }
    }

    @Override
    public void notifyLeaderChanged(RaftGroupMemberId member, @Nullable RaftPeerId leader) {
        // This node's own leadership is reported by notifyLeaderReady, after all entries of earlier terms are applied.
        if (!closing && (leader == null || !leader.equals(member.getPeerId()))) {
            listener.onLeadership(term(), leader == null ? -1 : Voter.nodeIdOf(leader.toString()));
        }
    }

    @Override
    public void notifyLeaderReady() {
        if (!closing) {
            listener.onLeadership(term(), Voter.nodeIdOf(getId().toString()));
        }
    }

    @Override
    public void notifyNotLeader(Collection<TransactionContext> pending) {
        if (!closing) {
            listener.onLeadership(term(), -1);
        }
    }

    @Override
    public void notifyLogFailed(Throwable cause, @Nullable LogEntryProto entry) {
        if (!closing) {
            listener.onFailed(new IOException("the metadata log cannot be written", cause));
        }
    }

    @Override
    public void notifyServerShutdown(RoleInfoProto role, boolean all) {
        if (!closing) {
            listener.onFailed(new IOException("the metadata log has shut itself down"));
        }
    }

    private long term() {
        try {
            return getServer().join().getDivision(getGroupId()).getInfo().getCurrentTerm();
        } catch (IOException e) {
            throw new IllegalStateException("the metadata log knows no group " + getGroupId(), e);
        }
    }
}
