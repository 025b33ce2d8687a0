// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class AddressesTest {

    @Test
    void everyClusteredAddressNamesItsNode() {
        assertThat(List.of(
                        Addresses.controller(12),
                        Addresses.gateway(12),
                        Addresses.reads(12),
                        Addresses.lookups(12),
                        Addresses.presence(12),
                        Addresses.polling(12),
                        Addresses.audience(12),
                        Addresses.schemas(12),
                        Addresses.backup(12),
                        Addresses.witness(12),
                        Addresses.streams(12),
                        Addresses.tiering(12),
                        Addresses.store(12),
                        Addresses.ping(12),
                        Addresses.replicas(12)))
                .containsExactlyInAnyOrderElementsOf(Addresses.clustered(12))
                .allSatisfy(address -> assertThat(Addresses.nodeOf(address)).hasValue(12));
    }

    @Test
    void otherTextNamesNoNode() {
        assertThat(List.of(
                        Addresses.log(1, 0), Addresses.group(1, 0), Addresses.api(1), "gateway.", "gateway.x", "else"))
                .allSatisfy(address -> assertThat(Addresses.nodeOf(address)).isEmpty());
    }
}
