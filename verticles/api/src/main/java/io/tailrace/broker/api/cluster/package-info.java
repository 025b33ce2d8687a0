// SPDX-License-Identifier: Apache-2.0
/**
 * The APIs about nodes, log directories, features and the voters of the metadata log.
 * {@link io.tailrace.broker.api.cluster.AdminApis} registers most of them, together with those for topics and settings.
 */
@NullMarked
package io.tailrace.broker.api.cluster;

import org.jspecify.annotations.NullMarked;
