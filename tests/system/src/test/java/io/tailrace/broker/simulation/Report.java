// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import java.util.List;
import java.util.Map;

/**
 * The result of one simulation.
 *
 * @param trace a hash of the times of all events, and of the clients' history
 * @param counts how often each fault and each kind of operation occurred
 * @param log the latest faults and log lines of the nodes
 */
public record Report(
        Scenario scenario, List<String> violations, long trace, Map<String, Long> counts, List<String> log) {}
