/* SPDX-License-Identifier: Apache-2.0
 *
 * The logs of one partition, with compaction and one lost disk. min.insync.replicas is 1.
 *
 * Classes: FollowerReplica LeaderEpochs RetentionFilter Coverage ComparedLogs CrashElection Leadership IsrChanges
 *
 * Each batch has one record, which its epoch identifies. All nodes have the same metadata; leadership.pml covers the
 * cases in which they do not. A replica that is down is one that takes no step. No follower knows the high watermark,
 * as after a crash. Keys, tombstones and retention are left out.
 *
 * Either defence against a hidden start of an epoch suffices, so logs that 0.6.0 has compacted are safe.
 *
 * Holds: DEFAULT
 * Holds: INTACT_DISKS EPOCH_START_COMPACTED
 * Holds: INTACT_DISKS EPOCH_AFTER_GAP_TRUSTED
 * Breaks hasCommitted: INTACT_DISKS EPOCH_START_COMPACTED EPOCH_AFTER_GAP_TRUSTED
 * Breaks keepsLastCopy: LOST_LOG_LEADS
 * Breaks isSetAside: SUCCESSOR_TAKEN_FOR_CLEAN
 */
#define REPLICAS 3
#define OFFSETS 3
#define EPOCHS 3 /* and one for an unclean election */
#define ALL 7
#define NOBODY REPLICAS
#define GAP 0
#define inSync(r) (isr & (1 << r))
#define lastEpoch(r) (logs[r].size == 0 -> 0 : logs[r].history[logs[r].size - 1])
#define length(r) (lastEpoch(r) * (OFFSETS + 1) + logs[r].size)

typedef Log {
    byte batch[OFFSETS];    /* the epoch that wrote it, or GAP */
    byte history[OFFSETS];  /* the epoch that this replica believes to have written it */
    byte size;
    bool hasUnknownGaps
}
Log logs[REPLICAS];
byte leader, epoch = 1, isr = ALL;
bool inDoubt, unclean, hasLostDisk;

/* Only the assertions read these. */
byte committed[OFFSETS], committedEnd;
byte abandoned[OFFSETS];    /* committed records that a later leader lacks */

hidden byte i, j, cut, shared, hasCommitted, keepsLastCopy, isSetAside;

inline check() {
    for (j : 0 .. REPLICAS - 1) {
        for (i : 0 .. committedEnd - 1) {
            hasCommitted = i < logs[j].size && (logs[j].batch[i] == GAP || logs[j].batch[i] == committed[i]);
            assert(hasCommitted || !inSync(j) || inDoubt)
        }
    }
    skip
}

/* A log never ends in a gap. */
inline truncate(r, offset) {
    do
    :: logs[r].size > offset || (logs[r].size > 0 && logs[r].batch[logs[r].size - 1] == GAP) ->
        logs[r].size--;
        logs[r].batch[logs[r].size] = GAP;
        logs[r].history[logs[r].size] = 0
    :: else -> break
    od;
    logs[r].hasUnknownGaps = logs[r].hasUnknownGaps && logs[r].size > 0
}

inline endOfEpoch(r, e, result) {
    result = 0;
    do
    :: result < logs[r].size && logs[r].history[result] <= e -> result++
    :: else -> break
    od
}

/* A follower learns epochs only from batches, so a gap continues the epoch before it. */
inline copyBatch(r) {
    do
    :: logs[leader].batch[logs[r].size] == GAP ->
        logs[r].history[logs[r].size] = lastEpoch(r);
        logs[r].hasUnknownGaps = true;
        logs[r].size++
    :: else -> break
    od;
    logs[r].batch[logs[r].size] = logs[leader].batch[logs[r].size];
    logs[r].history[logs[r].size] = logs[r].batch[logs[r].size];
    logs[r].size++
}

inline copyAgain(r) {
    truncate(r, 0);
    do
    :: logs[r].size < logs[leader].size -> copyBatch(r)
    :: else -> break
    od
}

inline fetch(r) {
    endOfEpoch(leader, lastEpoch(r), cut);
    shared = (cut == 0 -> 0 : logs[leader].history[cut - 1]);
    if
    :: shared < lastEpoch(r) || cut < logs[r].size ->
        endOfEpoch(r, shared, j);
        cut = (j < cut -> j : cut);
        isSetAside = unclean;
        for (i : cut .. logs[r].size - 1) {
            assert(isSetAside || logs[r].batch[i] == GAP || logs[r].batch[i] != abandoned[i])
        }
        truncate(r, cut)
    :: else ->
        /* A d_step takes the first option that is possible. */
        if
        :: logs[r].size == logs[leader].size ->
            isr = isr | (1 << r);
            unclean = unclean && isr != ALL
        :: logs[leader].hasUnknownGaps && logs[leader].batch[logs[r].size] == GAP -> copyAgain(r)
#ifndef EPOCH_AFTER_GAP_TRUSTED
        :: logs[leader].hasUnknownGaps && !inSync(r) && cut == logs[r].size && cut > 0 && logs[leader].batch[cut - 1] == GAP ->
            copyAgain(r)
#endif
        :: else -> copyBatch(r)
        fi
    fi
}

inline electUncleanly(r) {
    cut = 0;
    for (i : 0 .. committedEnd - 1) {
        cut = (logs[r].batch[i] == committed[i] -> i + 1 : cut)
    }
    for (i : cut .. committedEnd - 1) {
        abandoned[i] = committed[i];
        committed[i] = 0
    }
    committedEnd = cut;
    leader = r;
    epoch++;
    isr = 1 << r;
    inDoubt = false;
    unclean = true
}

#define hasNext(r) (!inSync(r) || logs[r].size > committedEnd && logs[r].batch[committedEnd] == logs[leader].batch[committedEnd])
#ifdef EPOCH_START_COMPACTED
#define isKept(o) false
#else
#define isKept(o) (o == 0 || logs[_pid].history[o - 1] != logs[_pid].batch[o])
#endif
/* The last batch of a segment always stays. */
#define compact(o) d_step { inSync(_pid) && !inDoubt && o + 1 < committedEnd && !isKept(o) -> logs[_pid].batch[o] = GAP }
#ifdef LOST_LOG_LEADS
#define isSuccessor(r) true
#else
#define isSuccessor(r) (length(r) >= length(0) && length(r) >= length(1) && length(r) >= length(2))
#endif

active [REPLICAS] proctype replica() {
end:
    do
    :: d_step { /* It appends. */
        leader == _pid && logs[_pid].size < OFFSETS ->
        logs[_pid].batch[logs[_pid].size] = epoch;
        logs[_pid].history[logs[_pid].size] = epoch;
        logs[_pid].size++
    }
    :: d_step { /* It raises the high watermark. */
        leader == _pid && hasNext(0) && hasNext(1) && hasNext(2) ->
        committed[committedEnd] = logs[_pid].batch[committedEnd];
        committedEnd++
    }
    :: d_step { leader != _pid && leader != NOBODY -> fetch(_pid); check() }
    :: compact(0)
    :: compact(1)
    :: d_step { leader != _pid && leader != NOBODY -> isr = isr & ~(1 << _pid) }
    :: d_step { leader != _pid && inSync(_pid) && !inDoubt && epoch < EPOCHS -> leader = _pid; epoch++ }
#ifndef INTACT_DISKS
    :: d_step { /* It returns with an empty disk. */
        !hasLostDisk ->
        hasLostDisk = true;
        truncate(_pid, 0);
        inDoubt = (isr == 1 << _pid);
        isr = (inDoubt -> isr : isr & ~(1 << _pid));
        leader = (leader == _pid -> NOBODY : leader)
    }
#endif
    :: d_step { /* The comparison of the logs chooses it. */
        inDoubt && isSuccessor(_pid) ->
        for (j : 0 .. REPLICAS - 1) {
            keepsLastCopy = logs[_pid].size > 0 || committedEnd == 0 || logs[j].batch[0] != committed[0];
            assert(keepsLastCopy)
        }
        electUncleanly(_pid);
#ifdef SUCCESSOR_TAKEN_FOR_CLEAN
        unclean = false
#endif
    }
    :: d_step { inDoubt -> electUncleanly(_pid) } /* An operator gives up the others. */
    od
}
