// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.plan;

import java.util.Map;

/**
 * An object as the cluster has it.
 *
 * @param fields its own values. One that means the same as the file's is spelled like it
 * @param defaults the values that apply without its own, as far as they are known
 */
public record Existing(Map<String, String> fields, Map<String, String> defaults) {

    public Existing(Map<String, String> fields) {
        this(fields, Map.of());
    }
}
