// SPDX-License-Identifier: Apache-2.0
package io.tailrace.support.gate;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;

/**
 * The committed state of the rotation. It depends on no date and no hash, so a red run meets the same classes again.
 *
 * @param slice the slice itself. With a counter modulo the number of slices, a further slice would make others skip a turn
 * @param since the last commit that an earlier turn has tested
 * @param failed the classes that have lately failed, each with the number of turns in which it still runs
 */
record Turn(int slice, String since, Map<String, Integer> failed) {

    static final String FILE = ".ci/turn";

    private static final String FAILED = "failed.";

    static Turn of(Properties file) {
        Map<String, Integer> failed = new TreeMap<>();
        for (String key : file.stringPropertyNames()) {
            if (key.startsWith(FAILED)) {
                failed.put(key.substring(FAILED.length()), Integer.parseInt(file.getProperty(key)));
            } else if (!key.equals("slice") && !key.equals("since")) {
                throw new IllegalArgumentException(FILE + " has the unknown key " + key);
            }
        }
        return new Turn(Integer.parseInt(file.getProperty("slice")), file.getProperty("since"), failed);
    }

    Turn next(int slices, String landed) {
        Map<String, Integer> left = new TreeMap<>(failed);
        left.replaceAll((name, turns) -> turns - 1);
        left.values().removeIf(turns -> turns <= 0);
        return new Turn(slice % slices + 1, landed, left);
    }

    List<String> lines() {
        List<String> lines = new ArrayList<>(List.of(
                "# Chooses the classes of .ci/run. Run .ci/gate next when a change has landed, and never after a red run.",
                "slice=" + slice,
                "since=" + since));
        failed.forEach((name, turns) -> lines.add(FAILED + name + "=" + turns));
        return lines;
    }
}
