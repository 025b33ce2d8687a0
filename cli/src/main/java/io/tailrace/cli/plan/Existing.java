// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.plan;

import java.util.Map;

/**
 * An object as the cluster has it.
 *
 * @param fields the values that are set on the object. A value that is equivalent to the file's has the file's spelling
 * @param defaults the known values of the settings that the object would inherit
 */
public record Existing(Map<String, String> fields, Map<String, String> defaults) {

    public Existing(Map<String, String> fields) {
        this(fields, Map.of());
    }
}
