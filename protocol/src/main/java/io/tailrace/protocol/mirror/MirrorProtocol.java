// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.mirror;

import java.util.List;

/**
 * The protocol by which commands control the mirror. The mirror is a configuration resource of a type that Kafka does
 * not define.
 *
 * <p>IncrementalAlterConfigs carries a command: the resource's name is the command, its entries are the arguments, and
 * the response's message is the report. DescribeConfigs returns the state, one entry for each row.
 */
public final class MirrorProtocol {
    /** Cannot clash with Kafka's resource types, which are powers of two. */
    public static final byte RESOURCE_TYPE = 109;

    public static final String START = "start";
    public static final String SWITCH = "switch";
    public static final String STOP = "stop";

    /** Lets the copies of the named topics drop the records that the source has lost. */
    public static final String TRUNCATE = "truncate";

    /** Reports that the source has got the newer records of switched topics. Each topic's value is the sum of its end offsets there. */
    public static final String BACK = "back";

    /** The resource to describe. */
    public static final String STATUS = "status";

    /** Argument of {@link #START}, and row of {@link #STATUS}: the source's bootstrap servers. */
    public static final String SOURCE = "source";

    /** Arguments of {@link #START}: regular expressions for whole topic names. */
    public static final String TOPICS = "topics";

    public static final String EXCEPT = "except";

    /** Argument of {@link #START}: some of {@link #PARTS}, separated by commas. */
    public static final String SKIP = "skip";

    /** The parts that a mirror copies in addition to topics. */
    public static final List<String> PARTS = List.of("groups", "rules", "quotas");

    /** Prefix of the arguments of {@link #START} that are properties of Kafka's clients. */
    public static final String CLIENT = "client.";

    /** Prefix of a topic's name, in arguments and in rows. A row's value has state, partitions, lag (-1: unknown) and problem. */
    public static final String TOPIC = "topic.";

    /** Separates the fields of a topic's row. */
    public static final String SEPARATOR = "\t";

    /** Argument of {@link #SWITCH}: switch without contacting the source. */
    public static final String FORCE = "force";

    /** Argument of {@link #SWITCH}: how long the source must be without writes. */
    public static final String QUIET_MS = "quiet.ms";

    /** Argument of {@link #STOP}: delete the topics that are not switched. */
    public static final String DELETE = "delete";

    /** Row of {@link #STATUS}, any number of times: a sentence about something that is not copied. */
    public static final String NOTE = "note";

    /** Row of {@link #STATUS}: the number of notes that are problems. These notes come first. */
    public static final String PROBLEM_COUNT = "problems";

    /**
     * When a mirrored topic is switched over to this cluster, its leader epochs are set more than this far above the
     * source's. A client may have seen elections at the source that the mirror missed, and it ignores metadata with a
     * lower epoch. The jump in epochs also marks the offset of the switch in each log.
     */
    public static final int EPOCHS_TO_SPARE = 1_000;

    private MirrorProtocol() {}
}
