// SPDX-License-Identifier: Apache-2.0
/** Chooses the partitions of the records that pages publish, and writes them. */
@NullMarked
package io.tailrace.gateway.publish;

import org.jspecify.annotations.NullMarked;
