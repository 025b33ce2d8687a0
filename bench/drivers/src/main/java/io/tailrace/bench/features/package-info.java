// SPDX-License-Identifier: Apache-2.0
/**
 * Times each feature through each of its interfaces, at two sizes and beside a baseline. {@code Features} lists the rows,
 * and {@link io.tailrace.bench.features.FeatureBench} measures them.
 */
@NullMarked
package io.tailrace.bench.features;

import org.jspecify.annotations.NullMarked;
