// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.Map;

/** The topic setting that brings the records of a tiered topic back to its replicas, and then ends its tiering. */
public final class Recall {
    public static final String KEY = "remote.log.recall";

    /**
     * The value with which the controller's node turns tiering off, once all replicas have all records. The controller
     * accepts that only while the recall is on, so a recall that was cancelled meanwhile deletes nothing.
     */
    public static final String DONE = "done";

    private Recall() {}

    public static boolean isOn(Map<String, String> topicConfigs) {
        return TopicKey.RECALL.of(topicConfigs);
    }

    /** Returns true if a change of a topic's settings completes its recall. */
    public static boolean completes(Map<String, String> before, Map<String, String> after) {
        return isOn(before) && DONE.equals(after.get(KEY));
    }
}
