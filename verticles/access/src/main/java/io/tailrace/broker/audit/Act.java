// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.audit;

import org.apache.kafka.common.protocol.Errors;

/**
 * The outcome of a request for one resource.
 *
 * @param details the requested change, without secrets
 * @param outcome the name of Kafka's error, or NONE on success
 */
record Act(String resourceType, String resource, String details, String outcome) {

    static Act of(String resourceType, String resource, String details, short errorCode) {
        return new Act(
                resourceType, resource, details, Errors.forCode(errorCode).name());
    }
}
