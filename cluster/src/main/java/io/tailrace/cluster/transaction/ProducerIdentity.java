// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.transaction;

/** The producer id and epoch that a producer sends. */
record ProducerIdentity(long producerId, short producerEpoch) {}
