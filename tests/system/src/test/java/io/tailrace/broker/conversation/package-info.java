// SPDX-License-Identifier: Apache-2.0
/**
 * The same conversations with Apache Kafka and with a node of ours, and the differences in the answers.
 *
 * <p>Pure parts write conversations from seeds ({@link io.tailrace.broker.conversation.Conversation}), bring answers into a form that two
 * brokers can share ({@link io.tailrace.broker.conversation.PlainForm}) and compare them ({@link io.tailrace.broker.conversation.AnswerComparison});
 * {@link io.tailrace.broker.conversation.Peer} talks.
 */
package io.tailrace.broker.conversation;
