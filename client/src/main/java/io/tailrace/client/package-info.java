// SPDX-License-Identifier: Apache-2.0
/**
 * The reactive client: Kafka's protocol on a Vert.x event loop, with Mutiny's {@code Uni} and {@code Multi} in front. It starts no thread and blocks none, and works with Apache Kafka too.
 *
 * <p>Start reading at {@link io.tailrace.client.TailraceClient}, {@link io.tailrace.client.Producer} and {@link io.tailrace.client.Consumer}. Behind them, all on the client's own context:
 *
 * <ul>
 *   <li><b>connection</b>: {@code Brokers} chooses a broker, {@code Connections} has a connection for each use, {@code Connection} sends requests; {@code SaslLogin} and {@code Encryption} secure it
 *   <li><b>producer</b>: {@code Writer} sends batches, {@code PartitionQueue} has those of one partition; {@code Transactor} runs transactions, {@code TransactionSession} sends their requests
 *   <li><b>consumer</b>: {@code Fetcher} requests batches, {@code Reader} returns their records, {@code FlatteningMulti} makes a stream of them
 *   <li><b>group</b>: {@code GroupMember} takes and gives back partitions, as one of three {@code GroupProtocol}s says; {@code AckLedger} has what is acknowledged, {@code GroupCommits} commits it. {@code SharingMember} is a member of
 *       a share group
 *   <li><b>processing</b>: {@code ProcessingRun}, {@code BatchRun} and {@code TransactedRun} run the work on records
 * </ul>
 *
 * <p>{@code Lifecycle} ends it all in order. It is one package, so that what these classes share stays out of the public API.
 */
@NullMarked
package io.tailrace.client;

import org.jspecify.annotations.NullMarked;
