// SPDX-License-Identifier: Apache-2.0
/** Derives SCRAM credentials from passwords, for the commands and the admin API. */
@NullMarked
package io.tailrace.protocol.scram;

import org.jspecify.annotations.NullMarked;
