// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol;

/**
 * How commands and the console reach a cluster's backup: as a configuration resource of a type that Kafka does not have, so that Kafka's
 * logins and rules apply. DescribeConfigs returns the state. IncrementalAlterConfigs restores the topic that the resource names; its entries
 * are the arguments, and the response's message is the report.
 */
public final class BackupProtocol {

    /** Kafka's resource types are powers of two. */
    public static final byte RESOURCE_TYPE = 98;

    /** Row of the state: {@code backup.to}. A node without a backup returns no rows. */
    public static final String PLACE = "place";

    /** Row of the state, and argument: the name of a cluster's folder in that place. */
    public static final String BACKUP = "backup";

    /** Rows of the state: time and age of the newest point; absent if there is none. */
    public static final String POINT_MS = "point.ms";

    public static final String AGE_MS = "age.ms";

    /** Row of the state: the size of the records. */
    public static final String BYTES = "bytes";

    /** Row of the state: why the newest point is old; absent if it is not. */
    public static final String PROBLEM = "problem";

    /** Prefix of a row for each topic that is being restored. The value says why that stalls, or is empty. */
    public static final String RESTORING = "restoring.";

    /** Argument: the name of the new topic. */
    public static final String AS = "as";

    /** Argument: the latest time of the point, in milliseconds since the epoch. */
    public static final String AT_MS = "at.ms";

    /** Argument: the replication factor of the new topic. */
    public static final String REPLICAS = "replicas";

    private BackupProtocol() {}
}
