// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group;

/** A callback token. The {@link GroupKind} that registered it gets it back when its records are durable or rejected. */
public interface GroupFollowUp {}
