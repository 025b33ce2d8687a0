// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.stream;

import io.tailrace.gateway.access.UserRates;
import io.tailrace.gateway.log.Revocations;
import io.tailrace.gateway.presence.Audience;
import io.tailrace.gateway.presence.Signals;

/** What all event loops of a node share about the pages of end users. */
public record EndUsers(Revocations revocations, UserRates rates, Signals signals, Audience audience) {}
