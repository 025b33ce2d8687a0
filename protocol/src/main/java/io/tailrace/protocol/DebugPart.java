// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol;

/**
 * A text that a node contributes to a debug bundle. A command reads it with DescribeConfigs, as a resource of a type that
 * Kafka does not define, so that logins and ACLs apply. The text is the values of the response's rows, joined.
 */
public enum DebugPart {
    VERSION("version.txt"),
    SETTINGS("settings.txt"),
    LOG("log.txt"),
    THREADS("threads.txt"),
    METRICS("metrics.txt");

    /** Cannot clash with Kafka's resource types, which are powers of two. */
    public static final byte RESOURCE_TYPE = 110;

    private final String fileName;

    DebugPart(String fileName) {
        this.fileName = fileName;
    }

    /** Returns the resource's name, which is also the path in the archive. Only the node with this id serves it. */
    public String path(int nodeId) {
        return "node-" + nodeId + "/" + fileName;
    }
}
