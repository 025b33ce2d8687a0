// SPDX-License-Identifier: Apache-2.0
/** The live nodes, as far as one node can see. This is a hint: only the metadata log decides. */
@NullMarked
package io.tailrace.broker.membership;

import org.jspecify.annotations.NullMarked;
