// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol;

/**
 * The command that makes a node delete its replica of a partition, and copy it again. It is an IncrementalAlterConfigs
 * request to that node, for a resource that has the topic's name.
 */
public final class RepairProtocol {

    public static final byte RESOURCE_TYPE = 114;

    /** The key whose value is the partition's index. */
    public static final String PARTITION = "partition";

    private RepairProtocol() {}
}
