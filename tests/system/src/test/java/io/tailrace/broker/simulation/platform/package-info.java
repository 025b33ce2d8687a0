// SPDX-License-Identifier: Apache-2.0
/**
 * The simulated machine room: time, threads, disks and a network, all driven by one {@link
 * io.tailrace.broker.simulation.platform.Scheduler} on one real thread. The real Vert.x and Netty pipelines run on it.
 */
package io.tailrace.broker.simulation.platform;
