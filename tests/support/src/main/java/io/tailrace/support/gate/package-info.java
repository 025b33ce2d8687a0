// SPDX-License-Identifier: Apache-2.0
/**
 * Chooses the test classes of a run of {@code .ci/run}. {@code .ci/gate} runs these sources before anything is built, so
 * they use only the JDK.
 */
@NullMarked
package io.tailrace.support.gate;

import org.jspecify.annotations.NullMarked;
