// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.Lease;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.Standing;
import io.tailrace.cluster.metadata.TopicImage;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class AuthorityTest {

    static final PartitionKey KEY = new PartitionKey(Uuid.ONE_UUID, "t", 0);
    static final int EPOCH = 5;

    /** The first replica leads. */
    static ClusterImage image(int epoch, boolean isHandingOver, Integer... replicas) {
        List<Integer> all = List.of(replicas);
        PartitionImage partition = new PartitionImage(
                        0, all, all, List.of(), List.of(), List.of(), List.of(), replicas[0], epoch, 0)
                .withHandingOver(isHandingOver);
        return image(partition);
    }

    private static ClusterImage image(PartitionImage partition) {
        ClusterImage empty = ClusterImage.empty("a");
        return new ClusterImage(
                "a",
                1,
                1,
                Map.of("t", new TopicImage("t", KEY.topicId(), List.of(partition), Map.of())),
                Map.of(KEY.topicId(), "t"),
                empty.brokers(),
                empty.brokerConfigs(),
                empty.groupConfigs(),
                empty.clientMetricsConfigs(),
                empty.features(),
                0,
                empty.access());
    }

    @ParameterizedTest
    @CsvSource({
        // lease, proof alone, proof with witnesses, covers uncommitted records, waits, lacks a controller
        "HELD,         leased, leased,    true,  false, false",
        "DEMOTED,      leased, leased,    false, false, false",
        "RENEWING,     null,   confirmed, false, true,  false",
        "LOST_BY_MOST, null,   confirmed, false, false, true",
        "LOST,         null,   confirmed, false, false, true",
    })
    void decidesByTheLease(
            Lease lease, String alone, String witnessed, boolean covers, boolean waits, boolean lacksController) {
        Standing standing = new Standing(image(EPOCH, false, 1, 2), lease);
        Authority confirmed = new Authority(standing, Map.of(KEY, EPOCH));

        assertThat(String.valueOf(new Authority(standing).prove(KEY, EPOCH, false)))
                .isEqualTo(alone);
        assertThat(confirmed.prove(KEY, EPOCH, false)).hasToString(witnessed);
        assertThat(Authority.allowsRedirect(confirmed.prove(KEY, EPOCH, false))).isEqualTo(alone.equals("leased"));
        assertThat(confirmed.needsWitnesses()).isEqualTo(alone.equals("null"));
        assertThat(confirmed.coversUncommitted(KEY, EPOCH)).isEqualTo(covers);
        assertThat(confirmed.isRenewing()).isEqualTo(waits);
        assertThat(confirmed.lacksController()).isEqualTo(lacksController);
    }

    @ParameterizedTest
    @EnumSource
    void nothingProvesAnEpochThatTheMetadataHasEnded(Lease lease) {
        Authority authority = new Authority(new Standing(image(EPOCH + 1, false, 2), lease), Map.of(KEY, EPOCH));

        assertThat(authority.prove(KEY, EPOCH, false)).isNull();
        assertThat(authority.coversUncommitted(KEY, EPOCH)).isFalse();
    }

    @ParameterizedTest
    @EnumSource
    void onlyWitnessesOfItsEpochProveALeaderThatHasResigned(Lease lease) {
        Standing standing = new Standing(image(EPOCH, true, 1, 2), lease);

        assertThat(new Authority(standing).prove(KEY, EPOCH, true)).isNull();
        assertThat(new Authority(standing, Map.of(KEY, EPOCH - 1)).prove(KEY, EPOCH, true))
                .isNull();
        assertThat(new Authority(standing, Map.of(KEY, EPOCH)).prove(KEY, EPOCH, true))
                .isNotNull();
    }

    @ParameterizedTest
    @EnumSource
    void aSoleReplicaNeedsNoWitness(Lease lease) {
        assertThat(new Authority(new Standing(image(EPOCH, false, 1), lease)).prove(KEY, EPOCH, false))
                .isNotNull();
    }

    @ParameterizedTest
    @CsvSource({"false, 1, leased", "true, 2, leased", "true, 1, null"})
    void theLeaseDoesNotProveALeaderWhoseHandoverCanBeForced(boolean isHandingOver, int removed, String proof) {
        PartitionImage partition = KEY.in(image(EPOCH, isHandingOver, 1, 2, 3))
                .orElseThrow()
                .withReplicas(List.of(1, 2, 3), List.of(), List.of(removed));
        Standing standing = new Standing(image(partition), Lease.HELD);

        assertThat(String.valueOf(new Authority(standing).prove(KEY, EPOCH, false)))
                .isEqualTo(proof);
        assertThat(new Authority(standing, Map.of(KEY, EPOCH)).prove(KEY, EPOCH, false))
                .isNotNull();
    }

    @Test
    void aWaitingRequestKeepsItsProofUntilTheLeaseIsLost() {
        ClusterImage image = image(EPOCH, false, 1, 2);
        Authority atArrival = new Authority(new Standing(image, Lease.HELD));

        assertThat(atArrival.updated(new Standing(image, Lease.RENEWING)).prove(KEY, EPOCH, false))
                .isNotNull();
        assertThat(atArrival.updated(new Standing(image, Lease.LOST)).prove(KEY, EPOCH, false))
                .isNull();
    }
}
