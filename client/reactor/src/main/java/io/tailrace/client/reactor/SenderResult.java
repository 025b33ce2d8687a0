// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.reactor;

import org.apache.kafka.clients.producer.RecordMetadata;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of sending a record.
 *
 * @param recordMetadata the record's position; null if the send failed
 * @param exception the failure; null if the record was written
 */
public record SenderResult<T>(
        @Nullable RecordMetadata recordMetadata, @Nullable Exception exception, @Nullable T correlationMetadata) {}
