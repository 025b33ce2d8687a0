// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.quorum;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.broker.quorum.QuorumConfig.Voter;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ImageBuilder;
import io.tailrace.cluster.metadata.LogPosition;
import io.tailrace.cluster.metadata.MetadataFormatException;
import io.tailrace.cluster.metadata.codec.ImageSnapshot;
import io.tailrace.cluster.metadata.codec.MetadataRecordCodec;
import io.tailrace.log.disk.SyncedFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.MD5FileUtil;
import org.apache.ratis.util.SizeInBytes;

/**
 * The files of a metadata log that is not open, for the check at a node's start and for a recovery. {@link RatisMetadataLog}
 * describes them. After a recovery, the folder also has the file {@code recovery} with the text of the {@link Lineage}.
 *
 * @param dir {@code metadata.log.dir}
 */
public record StoredLog(Path dir) {

    private static final String FOLDER = "__cluster_metadata";
    private static final String RECOVERY = "recovery";
    private static final String MEMBERS = "raft-meta.conf";

    /**
     * The metadata after the last entry, committed or not: the lost voters may have committed it.
     *
     * @param changed when the log was last written
     */
    public record Content(ClusterImage image, LogPosition position, Instant changed) {}

    /** Returns the id of the Raft group for the text of a {@link Lineage}. */
    static UUID groupId(String lineage) {
        return UUID.nameUUIDFromBytes(("tailrace metadata " + lineage).getBytes(UTF_8));
    }

    public Path folder() {
        return dir.resolve(FOLDER);
    }

    private Path group(Lineage lineage) {
        return folder().resolve(groupId(lineage.toString()).toString());
    }

    /** Returns true if the node has been a member of a metadata log here. A node that only waited to be admitted has not. */
    public boolean exists() throws IOException {
        for (Path group : groups()) {
            if (Files.exists(group.resolve("current").resolve(MEMBERS))
                    || !segments(group).isEmpty()) {
                return true;
            }
        }
        return Files.exists(folder().resolve(RECOVERY));
    }

    public Lineage lineage(String clusterId) throws IOException {
        Path file = folder().resolve(RECOVERY);
        Lineage stored =
                Lineage.parse(Files.exists(file) ? Files.readString(file).strip() : clusterId);
        return new Lineage(clusterId, stored.recoveries(), stored.survivors());
    }

    /** Returns the voters of the last change that the node has applied, which is cheap to read. Empty if there is none. */
    public List<Voter> appliedVoters(Lineage lineage) throws IOException {
        Path file = group(lineage).resolve("current").resolve(MEMBERS);
        return Files.exists(file) ? voters(LogEntryProto.parseFrom(Files.readAllBytes(file))) : List.of();
    }

    /** Returns the voters of the last change in the log. */
    public List<Voter> voters(Lineage lineage) throws IOException {
        List<Voter> voters = appliedVoters(lineage);
        for (LogSegmentPath segment : segments(group(lineage))) {
            for (LogEntryProto entry : entries(segment)) {
                voters = entry.hasConfigurationEntry() ? voters(entry) : voters;
            }
        }
        return voters;
    }

    private static List<Voter> voters(LogEntryProto entry) {
        return entry.getConfigurationEntry().getPeersList().stream()
                .map(peer -> {
                    String id = peer.getId().toStringUtf8();
                    return new Voter(Voter.nodeIdOf(id), Voter.directoryIdOf(id), peer.getAddress());
                })
                .sorted(Comparator.comparingInt(Voter::nodeId))
                .toList();
    }

    /** Replays the newest snapshot and all later entries. */
    public Content read(Lineage lineage) throws IOException {
        ClusterImage image = ClusterImage.empty("");
        LogPosition position = LogPosition.START;
        Instant changed = Instant.EPOCH;
        try {
            Optional<Path> snapshot = list(group(lineage).resolve("sm")).stream()
                    .filter(file -> positionOf(file).index() >= 0)
                    .max(Comparator.comparingLong(file -> positionOf(file).index()));
            if (snapshot.isPresent()) {
                image = ImageSnapshot.decode(Files.readAllBytes(snapshot.get()));
                position = positionOf(snapshot.get());
                changed = Files.getLastModifiedTime(snapshot.get()).toInstant();
            }
            for (LogSegmentPath segment : segments(group(lineage))) {
                for (LogEntryProto entry : entries(segment)) {
                    if (entry.getIndex() > position.index()) {
                        image = apply(image, position, entry);
                        position = new LogPosition(entry.getTerm(), entry.getIndex());
                    }
                }
                changed = Files.getLastModifiedTime(segment.getPath()).toInstant();
            }
        } catch (MetadataFormatException damaged) {
            throw new IOException("The metadata log in " + folder() + " is damaged: " + damaged.getMessage(), damaged);
        }
        return new Content(image, position, changed);
    }

    private static ClusterImage apply(ClusterImage image, LogPosition last, LogEntryProto entry) {
        if (entry.getIndex() != last.index() + 1) {
            throw new MetadataFormatException("entry " + entry.getIndex() + " follows entry " + last.index());
        }
        return entry.hasStateMachineLogEntry()
                ? ImageBuilder.apply(
                        image,
                        MetadataRecordCodec.decodeEntry(
                                entry.getStateMachineLogEntry().getLogData().toByteArray()))
                : image;
    }

    private static LogPosition positionOf(Path snapshot) {
        Matcher name = SimpleStateMachineStorage.SNAPSHOT_REGEX.matcher(String.valueOf(snapshot.getFileName()));
        return name.matches()
                ? new LogPosition(Long.parseLong(name.group(1)), Long.parseLong(name.group(2)))
                : LogPosition.START;
    }

    /** Writes the log of a new history: a snapshot with one voter. It counts once the node has {@linkplain #enter entered} it. */
    public void seed(Lineage lineage, ClusterImage image, LogPosition after, Voter voter) throws IOException {
        long term = after.term() + LostVote.TERMS_SKIPPED;
        long index = after.index() + 1;
        Path current = Files.createDirectories(group(lineage).resolve("current"));
        Path snapshot = Files.createDirectories(group(lineage).resolve("sm"))
                .resolve(SimpleStateMachineStorage.getSnapshotFileName(term, index));
        SyncedFile.write(snapshot, ImageSnapshot.encode(image));
        MD5FileUtil.computeAndSaveMd5ForFile(snapshot.toFile());
        SyncedFile.syncFolderOf(snapshot);
        RaftPeerProto peer = RaftPeerProto.newBuilder()
                .setId(ByteString.copyFromUtf8(voter.peerId()))
                .setAddress(voter.address())
                .setStartupRole(RaftPeerRole.FOLLOWER)
                .build();
        LogEntryProto members = LogEntryProto.newBuilder()
                .setTerm(term)
                .setIndex(index)
                .setConfigurationEntry(RaftConfigurationProto.newBuilder().addPeers(peer))
                .build();
        SyncedFile.write(current.resolve(MEMBERS), members.toByteArray());
        SyncedFile.write(current.resolve(KeptVote.THEIRS), ("term=" + term + "\nvotedFor=\n").getBytes(UTF_8));
        SyncedFile.syncFolderOf(current);
        SyncedFile.syncFolderOf(group(lineage));
    }

    /**
     * Makes this the node's history, and renames the logs of all others, so that an operator can still read them. Call it again if it
     * was interrupted.
     */
    public void enter(Lineage lineage) throws IOException {
        Files.createDirectories(folder());
        SyncedFile.write(folder().resolve(RECOVERY), (lineage + "\n").getBytes(UTF_8));
        for (Path group : groups()) {
            if (!group.equals(group(lineage))) {
                Path aside = Files.createDirectories(dir.resolve("metadata-before-recovery"));
                Files.move(group, aside.resolve(group.getFileName() + "." + lineage.recoveries()));
                SyncedFile.syncFolderOf(group);
            }
        }
    }

    private List<Path> groups() throws IOException {
        return list(folder()).stream()
                .filter(it -> Files.isDirectory(it.resolve("current")))
                .toList();
    }

    private static List<LogSegmentPath> segments(Path group) throws IOException {
        return list(group.resolve("current")).stream()
                .map(LogSegmentPath::matchLogSegment)
                .filter(Objects::nonNull)
                .sorted(Comparator.comparing(LogSegmentPath::getStartEnd))
                .toList();
    }

    /** Like Ratis at its start, this ends at a torn entry, and throws if one is corrupt. */
    private static List<LogEntryProto> entries(LogSegmentPath segment) throws IOException {
        List<LogEntryProto> entries = new ArrayList<>();
        LogSegment.readSegmentFile(
                segment.getPath().toFile(),
                segment.getStartEnd(),
                SizeInBytes.valueOf(RatisSettings.MAX_ENTRY_BYTES),
                CorruptionPolicy.EXCEPTION,
                null,
                entries::add);
        return entries;
    }

    private static List<Path> list(Path folder) throws IOException {
        if (!Files.isDirectory(folder)) {
            return List.of();
        }
        try (Stream<Path> children = Files.list(folder)) {
            return children.toList();
        }
    }
}
