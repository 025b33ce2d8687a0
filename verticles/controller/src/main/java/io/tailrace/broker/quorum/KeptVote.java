// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.quorum;

import io.tailrace.log.disk.SyncedFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a durable copy of this node's term and vote beside Ratis' {@code raft-meta}. The copy is written before a vote
 * leaves the node.
 *
 * <p>Ratis (3.3.0) does not store them reliably. On a full disk it replaces its file with an empty one, and then cannot
 * start. It also renames the file without syncing the directory, so after a power cut the old file may return, and the
 * node could vote twice.
 *
 * <p>Only votes must be durable, not terms without a vote. The leader of such a term has a majority without this node,
 * and a candidate with a shorter log never gets this node's vote.
 *
 * <p>Thread-safe; methods block.
 */
final class KeptVote {

    /** The name of Ratis' own file. */
    static final String THEIRS = "raft-meta";

    static final String OURS = "raft-meta.kept";

    private static final Logger LOG = LoggerFactory.getLogger(KeptVote.class);

    private static final String TERM = "term";
    private static final String VOTED_FOR = "votedFor";

    private record Vote(long term, String votedFor) {

        static Optional<Vote> parse(byte[] content) {
            Properties properties = new Properties();
            try {
                properties.load(new ByteArrayInputStream(content));
                String term = properties.getProperty(TERM);
                String votedFor = properties.getProperty(VOTED_FOR);
                return term == null || votedFor == null
                        ? Optional.empty()
                        : Optional.of(new Vote(Long.parseLong(term), votedFor));
            } catch (IOException | IllegalArgumentException e) {
                return Optional.empty(); // the file was only partly written
            }
        }

        byte[] content() {
            return (TERM + "=" + term + "\n" + VOTED_FOR + "=" + votedFor + "\n").getBytes(StandardCharsets.ISO_8859_1);
        }

        boolean isAfter(Vote other) {
            return term > other.term || term == other.term && !votedFor.isEmpty() && other.votedFor.isEmpty();
        }
    }

    private final Path folder;
    private final Path theirs;
    private final Path ours;
    private byte[] kept = {};
    private long keptTerm = -1;

    /** @param folder the directory of {@code raft-meta} */
    KeptVote(Path folder) {
        this.folder = folder;
        theirs = folder.resolve(THEIRS);
        ours = folder.resolve(OURS);
    }

    /** Restores Ratis' file if it has lost the last vote, and otherwise saves a copy. Call this before Ratis starts. */
    synchronized void restore() throws IOException {
        Optional<byte[]> own = read(ours);
        Optional<Vote> vote = own.flatMap(Vote::parse);
        if (own.isPresent() && vote.isPresent()) {
            kept = own.get();
            keptTerm = vote.get().term();
            Optional<Vote> found = read(theirs).flatMap(Vote::parse);
            if (found.isEmpty() || vote.get().isAfter(found.get())) {
                LOG.warn("{} does not hold what this node voted last; it gets {}", theirs, vote.get());
                SyncedFile.write(theirs, kept);
            }
        } else if (hasBegun() && read(theirs).flatMap(Vote::parse).isEmpty()) {
            Vote next = new Vote(LostVote.termAfter(folder), "");
            LOG.warn(
                    "{} holds no vote, and none was kept: was the disk full? This node goes on in term {}",
                    theirs,
                    next.term());
            SyncedFile.write(theirs, next.content());
        }
        if (Files.exists(theirs)) {
            keep();
        }
    }

    private boolean hasBegun() throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.findAny().isPresent();
        } catch (NoSuchFileException none) {
            return false;
        }
    }

    /**
     * Makes a vote durable.
     *
     * @throws IOException if that fails; the vote must not be sent then
     */
    synchronized void keep(long term, String votedFor) throws IOException {
        Vote found = keep();
        if (found.term() != term || !found.votedFor().equals(votedFor)) {
            throw new IOException(theirs + " holds " + found + ", not the vote for " + votedFor + " in term " + term);
        }
    }

    /**
     * Saves the current term, and only logs a failure. Raft's safety does not need this, but it lets the node restart
     * in a recent term.
     */
    synchronized void isIn(long term) {
        if (term != keptTerm) {
            try {
                keep();
            } catch (IOException full) {
                LOG.info("the term {} of the metadata log could not be saved: {}", term, full.toString());
            }
        }
    }

    private Vote keep() throws IOException {
        byte[] now = read(theirs).orElseThrow(() -> new IOException("there is no " + theirs));
        Vote found = Vote.parse(now)
                .orElseThrow(() -> new IOException(theirs + " holds no vote: was the disk full when it was written?"));
        if (!Arrays.equals(now, kept)) {
            write(now);
            kept = now;
            keptTerm = found.term();
        }
        return found;
    }

    /**
     * Saves Ratis' file as a hard link, which needs no disk space. Ratis has synced its content and only ever replaces
     * it by a rename, so syncing the directory is enough.
     */
    private void write(byte[] now) throws IOException {
        Path aside = ours.resolveSibling(OURS + ".tmp");
        try {
            Files.deleteIfExists(aside);
            Files.createLink(aside, theirs);
            if (Arrays.equals(Files.readAllBytes(aside), now)) {
                Files.move(aside, ours, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
                SyncedFile.syncFolderOf(ours);
                return;
            }
        } catch (UnsupportedOperationException | FileSystemException noLinks) {
            LOG.debug("no second name for {}", theirs, noLinks);
        }
        SyncedFile.write(ours, now);
    }

    private static Optional<byte[]> read(Path file) throws IOException {
        try {
            return Optional.of(Files.readAllBytes(file));
        } catch (NoSuchFileException none) {
            return Optional.empty();
        }
    }
}
