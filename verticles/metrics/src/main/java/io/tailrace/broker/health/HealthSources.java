// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.health;

import io.tailrace.protocol.health.Problem;
import io.vertx.core.Future;
import java.util.List;

/** The facts about a node that its metadata does not have. Any thread may call these methods, and none blocks. */
public interface HealthSources {

    /** Returns the problems that the node's parts report now. */
    List<Problem> problems();

    /** Updates the facts that take a blocking call, such as free space. */
    Future<?> measure();

    /** Returns 0 while the node's metadata is known to be current, or else the time since it last was. */
    long metadataAgeMs();

    /** Returns the typical duration of a sync, or 0 if the node does not measure it. */
    long syncMs();

    /** Returns the term of the metadata log. */
    long term();

    /** Returns why a node is silent, as a clause such as "its process has ended". */
    String describeSilence(int node);

    /** Returns the {@code min.insync.replicas} of topics that do not set it. */
    int minInSync();
}
