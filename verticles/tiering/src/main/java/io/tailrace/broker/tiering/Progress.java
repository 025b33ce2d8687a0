// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import java.util.List;
import java.util.stream.Stream;

/** The lines that long-running work adds to {@code tailrace tiering status}. */
public record Progress(List<String> notes, List<String> problems) {
    public static final Progress NONE = new Progress(List.of(), List.of());

    Progress plus(Progress other) {
        return new Progress(
                Stream.concat(notes.stream(), other.notes.stream()).toList(),
                Stream.concat(problems.stream(), other.problems.stream()).toList());
    }
}
