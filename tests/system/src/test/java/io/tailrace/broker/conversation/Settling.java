// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conversation;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Waits until a change that was answered has arrived everywhere in the broker: both brokers may answer before that, and then the next answer
 * would be a matter of luck.
 *
 * <p>Metadata arrive in order. So if a quota that was set after the change is visible, the change is too. This is done twice, as
 * the first quota may arrive together with the change, before that has had all its effects.
 */
final class Settling {

    private static final Set<ApiKeys> CHANGES = Set.of(
            ApiKeys.CREATE_TOPICS,
            ApiKeys.DELETE_TOPICS,
            ApiKeys.CREATE_PARTITIONS,
            ApiKeys.ALTER_CONFIGS,
            ApiKeys.INCREMENTAL_ALTER_CONFIGS,
            ApiKeys.CREATE_ACLS,
            ApiKeys.DELETE_ACLS,
            ApiKeys.ALTER_CLIENT_QUOTAS,
            ApiKeys.ALTER_USER_SCRAM_CREDENTIALS,
            ApiKeys.ALTER_PARTITION_REASSIGNMENTS,
            ApiKeys.ELECT_LEADERS);

    /** Beside those of the conversation. */
    private static final int CONNECTION = 9;

    /** Longer than a busy machine takes. */
    private static final long TIMEOUT_NS = 15_000_000_000L;

    /** For a member to begin a rebalance, or a share group to read: one that is refused never does. */
    private static final long SHORT_TIMEOUT_NS = 2_000_000_000L;

    /** For the first round of a group to end, as its timer says. */
    private static final long FIRST_ROUND_NS = 100_000_000;

    private static final long PAUSE_NS = 1_000_000;

    private static final long LONGEST_PAUSE_NS = 16_000_000;

    private Settling() {}

    static void after(Peer peer, Step step) throws IOException {
        if (CHANGES.contains(step.api())) {
            settle(peer, 1e9);
            settle(peer, 2e9);
        } else if (step.later() && step.api() == ApiKeys.JOIN_GROUP) {
            poll(peer, step(ApiKeys.DESCRIBE_GROUPS), "group_state=PreparingRebalance", SHORT_TIMEOUT_NS);
            LockSupport.parkNanos(FIRST_ROUND_NS);
        } else if (step.api() == ApiKeys.SHARE_GROUP_HEARTBEAT && firstReads(step)) {
            Object group = step.message().get("group_id");
            Step look = step(ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS, "groups", List.of(group), "topics", null);
            poll(peer, look, "partition_index", SHORT_TIMEOUT_NS);
        } else if (step.api() == ApiKeys.END_TXN) {
            awaitEnd(peer, step.message().get("transactional_id"));
        }
    }

    /** Partitions that a share group has not read before are prepared after the answer. */
    private static boolean firstReads(Step step) {
        return Integer.valueOf(0).equals(step.message().get("member_epoch"))
                && step.message().get("subscribed_topic_names") instanceof List<?> topics
                && topics.contains("~a");
    }

    private static void settle(Peer peer, double value) throws IOException {
        String name = "settled-" + Thread.currentThread().threadId();
        peer.ask(
                step(ApiKeys.ALTER_CLIENT_QUOTAS, "entity_type", "client-id", "entity_name", name, "ops.value", value));
        Step look = step(ApiKeys.DESCRIBE_CLIENT_QUOTAS, "components.entity_type", "client-id", "match", name);
        poll(peer, look, "value=" + value, TIMEOUT_NS);
    }

    private static void poll(Peer peer, Step look, String wanted, long timeoutNs) throws IOException {
        long deadline = System.nanoTime() + timeoutNs;
        long pauseNs = PAUSE_NS;
        while (!peer.ask(look).toString().contains(wanted) && System.nanoTime() < deadline) {
            LockSupport.parkNanos(pauseNs);
            pauseNs = Math.min(2 * pauseNs, LONGEST_PAUSE_NS);
        }
    }

    /** The markers of a transaction may be written after the answer. */
    private static void awaitEnd(Peer peer, Object transactionalId) throws IOException {
        Step look = step(ApiKeys.DESCRIBE_TRANSACTIONS, "transactional_ids", List.of(transactionalId));
        long deadline = System.nanoTime() + TIMEOUT_NS;
        while (peer.ask(look).toString().contains("transaction_state=Prepare") && System.nanoTime() < deadline) {
            LockSupport.parkNanos(PAUSE_NS);
        }
    }

    private static Step step(ApiKeys api, Object... pairs) {
        Map<String, Object> message = Form.fill(api.messageType.requestSchemas()[0], Defaults.with(api, pairs));
        return new Step(CONNECTION, api, (short) 0, message, false);
    }
}
