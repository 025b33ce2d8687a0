// SPDX-License-Identifier: Apache-2.0
/**
 * Authentication and encryption between nodes: TLS 1.3 with certificates derived from the cluster's secret. Start reading at
 * {@link io.tailrace.broker.trust.NodeTls}.
 */
@NullMarked
package io.tailrace.broker.trust;

import org.jspecify.annotations.NullMarked;
