// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol;

/**
 * The protocol by which commands and the console control a cluster's backup. The backup is a configuration resource of
 * a type that Kafka does not define, so that logins and ACLs apply to it. DescribeConfigs returns the state as rows.
 * IncrementalAlterConfigs restores the topic that the resource names; its entries are the arguments, and the response's
 * message is the report.
 */
public final class BackupProtocol {

    /** Cannot clash with Kafka's resource types, which are powers of two. */
    public static final byte RESOURCE_TYPE = 98;

    /** Status row: the value of {@code backup.to}. A node without a backup returns no rows. */
    public static final String PLACE = "place";

    /** Status row and argument: the name of the cluster's folder in the backup location. */
    public static final String BACKUP = "backup";

    /** Status rows: the time and the age of the newest restore point; absent if there is none. */
    public static final String POINT_MS = "point.ms";

    public static final String AGE_MS = "age.ms";

    /** Status row: the size of the records in the backup. */
    public static final String BYTES = "bytes";

    /** Status row: the problems, one on each line; absent if there are none. */
    public static final String PROBLEM = "problem";

    /** Prefix of a status row for each topic that is being restored. The value is the reason for a stall, or empty. */
    public static final String RESTORING = "restoring.";

    /** Argument: the name of the new topic. */
    public static final String AS = "as";

    /** Argument: restore the newest point up to this time, in milliseconds since the epoch. */
    public static final String AT_MS = "at.ms";

    /** Argument: the replication factor of the new topic. */
    public static final String REPLICAS = "replicas";

    /** Status row: findings that need no action, one on each line; absent if there are none. */
    public static final String NOTE = "note";

    /** Status row: the start of the last complete verification, or 0. Releases that do not verify omit it. */
    public static final String VERIFIED_MS = "verified.ms";

    /** Status row: the number of objects that the running verification has yet to read. */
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
