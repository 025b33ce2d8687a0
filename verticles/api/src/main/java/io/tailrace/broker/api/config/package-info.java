// SPDX-License-Identifier: Apache-2.0
/**
 * The APIs that describe and alter the settings of topics, nodes, groups and loggers. Start reading at
 * {@link io.tailrace.broker.api.config.DescribeConfigsApi}.
 */
@NullMarked
package io.tailrace.broker.api.config;

import org.jspecify.annotations.NullMarked;
