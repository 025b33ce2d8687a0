// SPDX-License-Identifier: Apache-2.0
/** A small service that bills orders. */
@NullMarked
package org.example;

import org.jspecify.annotations.NullMarked;
