// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.request;

/**
 * The identity of this node.
 *
 * @param clusterId as in Metadata responses
 * @param nodeId this node
 */
public record NodeIdentity(String clusterId, int nodeId) {}
