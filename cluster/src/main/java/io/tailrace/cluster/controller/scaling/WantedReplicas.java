// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller.scaling;

import java.util.Map;
import java.util.regex.Pattern;

/**
 * How many replicas the partitions of a topic should have, as its setting {@value #KEY} says.
 *
 * <pre>
 * not set    as many as the topic was created with
 * 5          5; fewer while there are fewer nodes
 * auto       the cluster's default; fewer while there are fewer nodes
 * auto:5     at least 5 again, once there are enough nodes: some were removed
 * </pre>
 *
 * The controller sets the values with {@code auto}; users set a number.
 *
 * @param min a partition with fewer gets more; 0 for any number
 * @param max a partition with more gets fewer
 */
public record WantedReplicas(int min, int max) {

    /** The name of the topic setting. */
    public static final String KEY = "replication.factor";

    /** The value that stands for the cluster's default. */
    public static final String AUTO = "auto";

    private static final Pattern VALUE = Pattern.compile("(" + AUTO + "|(" + AUTO + ":)?[1-9][0-9]{0,3})");

    private static final WantedReplicas ANY = new WantedReplicas(0, Integer.MAX_VALUE);

    static WantedReplicas of(Map<String, String> configs, int byDefault) {
        String value = configs.getOrDefault(KEY, "").strip();
        if (value.isEmpty()) {
            return ANY;
        }
        if (value.equals(AUTO)) {
            return atLeast(byDefault);
        }
        if (value.startsWith(AUTO)) {
            return atLeast(Integer.parseInt(value.substring(AUTO.length() + 1)));
        }
        int exactly = Integer.parseInt(value);
        return new WantedReplicas(exactly, exactly);
    }

    /** Returns true if the setting may have this value. */
    public static boolean isValid(String value) {
        return VALUE.matcher(value.strip()).matches();
    }

    /**
     * Returns the topic's {@code replication.factor} setting if the controller has set it (a value that starts with
     * {@code auto}), and otherwise an empty map. Users can neither see nor remove such a value.
     */
    public static Map<String, String> ofController(Map<String, String> configs) {
        String value = configs.getOrDefault(KEY, "").strip();
        return value.startsWith(AUTO) ? Map.of(KEY, value) : Map.of();
    }

    static WantedReplicas atLeast(int replicas) {
        return new WantedReplicas(replicas, Integer.MAX_VALUE);
    }

    /**
     * Returns a value for the topic's {@code replication.factor} setting, such as {@code auto:3}, that makes the
     * controller restore this number of replicas once there are enough nodes.
     */
    static String again(int replicas) {
        return AUTO + ":" + replicas;
    }
}
