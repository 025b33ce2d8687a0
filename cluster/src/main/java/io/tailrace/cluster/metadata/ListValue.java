// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** The value of a configuration key that is a list, with commas between its items. */
public final class ListValue {

    private ListValue() {}

    /** Appends the items that the list does not contain yet. */
    public static String with(String list, String items) {
        List<String> edited = parts(list);
        parts(items).stream().filter(item -> !edited.contains(item)).forEach(edited::add);
        return String.join(",", edited);
    }

    public static String without(String list, String items) {
        List<String> edited = parts(list);
        parts(items).forEach(edited::remove);
        return String.join(",", edited);
    }

    static List<String> parts(String list) {
        List<String> parts = new ArrayList<>(Arrays.asList(list.split(",")));
        parts.replaceAll(String::strip);
        parts.removeIf(String::isEmpty);
        return parts;
    }
}
