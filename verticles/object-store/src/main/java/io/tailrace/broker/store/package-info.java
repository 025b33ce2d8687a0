// SPDX-License-Identifier: Apache-2.0
/** Places for objects, a directory or a bucket, and the encryption of objects. Nothing here knows what the objects contain. */
@NullMarked
package io.tailrace.broker.store;

import org.jspecify.annotations.NullMarked;
