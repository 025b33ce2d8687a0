// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group;

/** The answer to a {@link GroupRequest}. Each request documents the type of its answer. Immutable. */
public interface GroupAnswer {}
