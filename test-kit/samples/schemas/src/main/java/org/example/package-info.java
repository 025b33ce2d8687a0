// SPDX-License-Identifier: Apache-2.0
/** A service with typed Avro records, as a Java module. */
@NullMarked
package org.example;

import org.jspecify.annotations.NullMarked;
