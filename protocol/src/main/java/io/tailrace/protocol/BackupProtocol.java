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

    /** Row of the state: the problems, one on each line; absent if there are none. */
    public static final String PROBLEM = "problem";

    /** Prefix of a row for each topic that is being restored. The value says why that stalls, or is empty. */
    public static final String RESTORING = "restoring.";

    /** Argument: the name of the new topic. */
    public static final String AS = "as";

    /** Argument: the latest time of the point, in milliseconds since the epoch. */
    public static final String AT_MS = "at.ms";

    /** Argument: the replication factor of the new topic. */
    public static final String REPLICAS = "replicas";

    /** Row of the state: findings that need no action, one on each line; absent if there are none. */
    public static final String NOTE = "note";

    /** Row of the state: the start of the last complete verification, or 0. Releases that do not verify omit it. */
    public static final String VERIFIED_MS = "verified.ms";

    /** Row of the state: the number of objects that the running verification has yet to read. */
    public static final String UNVERIFIED = "unverified";

    /** Argument: restore all that is readable. */
    public static final String PARTIAL = "partial";

    /** Prefix of an argument for each setting of the new topic. */
    public static final String CONFIG = "config.";

    /** Argument: a random text. The node may then report {@link #WORKING}, and the sender repeats the request to the same node. */
    public static final String TOKEN = "token";

    public static final String WORKING = "working";

    /** Begins each line of a report about data that the restore leaves out. */
    public static final String MISSING = "Missing: ";

    /** Occurs in a {@link #RESTORING} row if retrying cannot help. */
    public static final String DAMAGED = "the backup is damaged: ";

    /** Command in place of a topic's name, which cannot contain a colon: begins a verification, and reports its time. */
    public static final String VERIFY = ":verify";

    /** Command: dismisses the problems that have happened until now. */
    public static final String CLEAR = ":clear";

    /** Command: begins a new folder, and reports its id. */
    public static final String NEW = ":new";

    private BackupProtocol() {}
}
