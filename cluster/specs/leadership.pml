/* SPDX-License-Identifier: Apache-2.0
 *
 * Who may respond as the leader of one partition, while nodes learn of elections at any later time.
 *
 * Classes: Authority Standing Leadership Handovers LeaseGrants LeaseHolder LeaderReplica Witnesses Confirmations
 *
 * isCurrent: no response comes from an epoch older than one that had begun to serve when the request arrived.
 * losesNothing: a handover loses no record that was acknowledged with acks=1.
 *
 * Clocks are left out: a lease ends at its holder before the controller relies on that. So are the ELR and unclean
 * elections. The nodes are alike, so only node 0 gets the request and a lease.
 *
 * Holds: DEFAULT
 * Breaks isCurrent: ELECTION_DURING_LEASE
 * Breaks isCurrent: LEASE_WITHOUT_METADATA
 * Breaks isCurrent: LEASE_AFTER_RESIGNING
 * Breaks isCurrent: ONE_WITNESS
 * Breaks isCurrent: EARLIER_CONFIRMATION
 * Breaks isCurrent: PROPOSED_MEMBER_NOT_ASKED
 * Breaks losesNothing: RESIGNATION_BEFORE_COPY
 */
#define NODES 3
#define EPOCHS 3
#define ALL 7
#define me node[_pid]
#define mask(n) (1 << n)

/* The controller's metadata. */
byte epoch = 1, leader, isr = ALL;
bool handingOver;

typedef Node {
    byte knownEpoch = 1;
    byte members;       /* the ISR with the proposed members if it leads, and otherwise 0 */
    bool hasLease, holdsAppends, hasResigned;
    bool hasUncopied    /* it has acknowledged a record that a follower lacks */
}
Node node[NODES];

byte servedEpoch;       /* the newest epoch whose leader knows that it leads */
byte request;           /* servedEpoch when the waiting request arrived, or 0 */
byte confirmed;         /* the witnesses that have confirmed node 0 since then */

hidden byte isCurrent, losesNothing;

#define isElected (leader == _pid && me.knownEpoch == epoch && me.members != 0)
#define follows(n) (!(me.members & mask(n)) || node[n].knownEpoch == me.knownEpoch)
#define commits (me.members != 0 && follows(0) && follows(1) && follows(2))

#ifdef LEASE_AFTER_RESIGNING
#define provesByLease me.hasLease
#else
#define provesByLease (me.hasLease && !me.hasResigned)
#endif

#ifdef ONE_WITNESS
#define provesByWitnesses (confirmed & me.members)
#else
#define provesByWitnesses ((me.members & ~confirmed) == mask(_pid))
#endif

inline applyMetadata() {
    if
    :: me.knownEpoch != epoch ->
        me.hasResigned = false;
        me.hasUncopied = false;
        confirmed = (_pid == 0 -> 0 : confirmed)
    :: else
    fi;
    me.knownEpoch = epoch;
    me.members = (leader == _pid -> isr : 0);
    me.holdsAppends = leader == _pid && handingOver;
    servedEpoch = (leader == _pid -> epoch : servedEpoch)
}

inline elect() {
    leader = _pid;
    epoch++;
    handingOver = false
}

inline changeIsr(n) {
    isr = isr ^ mask(n);
#ifndef PROPOSED_MEMBER_NOT_ASKED
    me.members = me.members | isr
#endif
}

active [NODES] proctype broker() {
end:
    do
    :: d_step { applyMetadata() }
    :: d_step { /* It renews its lease. */
#ifndef LEASE_WITHOUT_METADATA
        applyMetadata();
#endif
        me.hasLease = (_pid == 0)
    }
    :: d_step { me.hasLease -> me.hasLease = false }
    :: d_step { isElected -> changeIsr((_pid + 1) % NODES) }
    :: d_step { isElected -> changeIsr((_pid + 2) % NODES) }
    :: d_step { me.members != 0 && provesByLease && !me.holdsAppends -> me.hasUncopied = true }
    :: d_step { me.hasUncopied && commits -> me.hasUncopied = false }

    :: d_step { /* The controller fences the leader, and elects this node. */
#ifndef ELECTION_DURING_LEASE
        !node[leader].hasLease &&
#endif
        leader != _pid && (isr & mask(_pid)) && epoch < EPOCHS ->
        isr = isr & ~mask(leader);
        elect()
    }

    :: d_step { leader == _pid -> handingOver = true }
    :: d_step {
#ifndef RESIGNATION_BEFORE_COPY
        !me.hasUncopied &&
#endif
        me.holdsAppends -> me.hasResigned = true
    }
    :: d_step { /* The controller completes the handover, although the leader may have its lease. */
        node[leader].hasResigned && node[leader].knownEpoch == epoch && leader != _pid && (isr & mask(_pid)) && epoch < EPOCHS ->
        losesNothing = !node[leader].hasUncopied;
        assert(losesNothing);
        elect()
    }

    :: d_step { /* A request arrives. */
        _pid == 0 && me.members != 0 ->
        request = servedEpoch;
#ifndef EARLIER_CONFIRMATION
        confirmed = 0
#endif
    }
    :: d_step { _pid != 0 && request != 0 && me.knownEpoch <= node[0].knownEpoch -> confirmed = confirmed | mask(_pid) }
    :: d_step { /* It responds with one of the three proofs. */
        _pid == 0 && request != 0 && me.members != 0 && (commits || provesByLease || provesByWitnesses) ->
        isCurrent = me.knownEpoch >= request;
        assert(isCurrent);
        request = 0;
        confirmed = 0
    }
    od
}
