// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import static io.tailrace.cluster.bus.AuthorityTest.EPOCH;
import static io.tailrace.cluster.bus.AuthorityTest.KEY;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.bus.Authority.Proof;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.Lease;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.Standing;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class GateTest implements MetadataView {

    private final List<Consumer<Optional<Proof>>> asked = new ArrayList<>();
    private final List<String> outcomes = new ArrayList<>();
    private final Gate gate = new Gate(new LeaderClaim(KEY, EPOCH), this, (request, reply) -> asked.add(reply));
    private ClusterImage image = AuthorityTest.image(EPOCH, false, 1, 2);
    private Supplier<Lease> lease = () -> Lease.HELD;

    @Test
    void sendsNoMessageWithAValidLease() {
        pass("a");

        assertThat(outcomes).containsExactly("a leased");
        assertThat(asked).isEmpty();
    }

    @Test
    void aConfirmationHoldsOnlyForEarlierRequests() {
        lease = () -> Lease.LOST;
        List.of("a", "b", "c").forEach(this::pass);
        confirm();
        asked.removeFirst().accept(Optional.empty());

        assertThat(outcomes).containsExactly("a confirmed", "b refused", "c refused");
        assertThat(asked).isEmpty();
    }

    @Test
    void aRenewedLeaseLetsNoRequestOvertake() {
        lease = () -> Lease.RENEWING;
        pass("a");
        lease = () -> Lease.HELD;
        pass("b");
        confirm();

        assertThat(outcomes).containsExactly("a confirmed", "b leased");
    }

    /** Other threads apply the metadata and renew the lease, so both can happen during one call. */
    @Test
    void aRenewedLeaseDoesNotCoverAPartitionThatWasLostMeanwhile() {
        lease = () -> {
            image = AuthorityTest.image(EPOCH + 1, false, 2, 1);
            return Lease.HELD;
        };
        pass("a");
        asked.removeFirst().accept(Optional.empty());

        assertThat(outcomes).containsExactly("a refused");
    }

    @Test
    void asksTheShardDuringAHandoverAndRefusesAllAtItsEnd() {
        image = AuthorityTest.image(EPOCH, true, 1, 2);
        pass("a");
        gate.close();
        pass("b");
        confirm();

        assertThat(outcomes).containsExactly("a refused", "b refused");
    }

    private void pass(String request) {
        gate.pass(proof -> outcomes.add(request + " " + proof), () -> outcomes.add(request + " refused"));
    }

    private void confirm() {
        asked.removeFirst()
                .accept(Optional.of(
                        new Authority(new Standing(image, Lease.LOST), Map.of(KEY, EPOCH)).prove(KEY, EPOCH, false)));
    }

    @Override
    public ClusterImage image() {
        return image;
    }

    @Override
    public Lease lease() {
        return lease.get();
    }

    @Override
    public void onChange(Consumer<ClusterImage> listener) {}
}
