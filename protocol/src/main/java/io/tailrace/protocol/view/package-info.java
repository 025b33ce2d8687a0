// SPDX-License-Identifier: Apache-2.0
/** What nodes and commands share about views: the definition, the keys of the records, and the reports. */
@NullMarked
package io.tailrace.protocol.view;

import org.jspecify.annotations.NullMarked;
