// SPDX-License-Identifier: Apache-2.0
/**
 * The APIs that describe, create and delete topics, and that move their replicas and leaders. Start reading at
 * {@link io.tailrace.broker.api.topic.MetadataApi}.
 */
@NullMarked
package io.tailrace.broker.api.topic;

import org.jspecify.annotations.NullMarked;
