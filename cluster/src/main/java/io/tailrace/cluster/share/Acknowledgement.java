// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.share;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The acknowledgement of a range of records; both offsets are inclusive. */
public record Acknowledgement(long first, long last, AcknowledgeType type) {

    /**
     * Parses one acknowledgement batch of a request. It has either one type for all its records, or one type per
     * record.
     *
     * @return the runs of records with equal type; empty if the offsets or types are invalid
     */
    public static Optional<List<Acknowledgement>> of(long first, long last, List<Byte> types) {
        boolean one = types.size() == 1;
        if (first < 0
                || last < first
                || !(one || types.size() == last - first + 1)
                || !types.stream().allMatch(AcknowledgeType::isKnown)) {
            return Optional.empty();
        }
        if (one) {
            return Optional.of(List.of(new Acknowledgement(first, last, AcknowledgeType.of(types.get(0)))));
        }
        List<Acknowledgement> runs = new ArrayList<>();
        int begin = 0;
        for (int i = 1; i <= types.size(); i++) {
            if (i == types.size() || !types.get(i).equals(types.get(begin))) {
                runs.add(new Acknowledgement(first + begin, first + i - 1, AcknowledgeType.of(types.get(begin))));
                begin = i;
            }
        }
        return Optional.of(runs);
    }
}
