// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.share;

import org.jspecify.annotations.Nullable;

/**
 * Validates the member ids that share consumers generate. Only the length is checked, so that any form of a UUID
 * passes.
 */
final class MemberIds {

    private static final int MAX_LENGTH = 36;

    private MemberIds() {}

    static boolean isValid(@Nullable String memberId) {
        return memberId != null && !memberId.isEmpty() && memberId.length() <= MAX_LENGTH;
    }
}
