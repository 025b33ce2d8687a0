// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import io.tailrace.cluster.bus.Authority.Proof;
import java.util.Optional;

/** Asks a shard for the proof that this node still leads a partition. Only a {@link Gate} sends this request. */
public record ConfirmLeader(LeaderClaim claim) implements LogRequest<Optional<Proof>> {}
