// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conversation;

/**
 * A placeholder in a request for a value from an earlier response of this broker, such as a member id or topic id.
 *
 * @param what its name in a {@link Memory}
 * @param otherwise sent if the broker never returned it
 */
record Learned(String what, Object otherwise) {

    static Learned topicId(Object topic) {
        return new Learned("topic_id of " + topic, "");
    }
}
