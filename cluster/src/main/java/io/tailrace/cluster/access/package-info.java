// SPDX-License-Identifier: Apache-2.0
/**
 * Access control lists and the credentials of users, as the cluster's metadata has them. Pure; start at
 * {@link io.tailrace.cluster.access.AclTable}.
 */
@NullMarked
package io.tailrace.cluster.access;

import org.jspecify.annotations.NullMarked;
