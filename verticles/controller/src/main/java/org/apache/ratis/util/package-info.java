// SPDX-License-Identifier: Apache-2.0
/**
 * Replacements for classes of Apache Ratis whose behaviour no setting turns off; see
 * docs/decisions/0016-keep-the-start-of-a-node-cheap.md.
 *
 * <p>{@code StandInsTest} fails when Ratis changes a class that is replaced, {@code PackagedJarIT} when the packaged
 * node would load Ratis' own.
 */
@NullMarked
package org.apache.ratis.util;

import org.jspecify.annotations.NullMarked;
