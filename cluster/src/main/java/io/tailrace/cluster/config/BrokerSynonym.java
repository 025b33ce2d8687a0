// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.config;

import java.util.concurrent.TimeUnit;

/**
 * A broker key whose value is the default of a topic or group key.
 *
 * <p>One topic key may have several, in order of precedence: {@code retention.ms} takes the first of
 * {@code log.retention.ms}, {@code log.retention.minutes} and {@code log.retention.hours} that is set.
 *
 * @param unit the conversion from the broker key's unit to the topic key's
 */
public record BrokerSynonym(String name, Unit unit) {

    /** The conversion from a broker key's unit to the topic key's. */
    public enum Unit {
        /** Both keys use the same unit. */
        SAME(1),
        MINUTES_TO_MS(TimeUnit.MINUTES.toMillis(1)),
        HOURS_TO_MS(TimeUnit.HOURS.toMillis(1));

        private final long factor;

        Unit(long factor) {
            this.factor = factor;
        }
    }

    static BrokerSynonym same(String name) {
        return new BrokerSynonym(name, Unit.SAME);
    }

    static BrokerSynonym minutes(String name) {
        return new BrokerSynonym(name, Unit.MINUTES_TO_MS);
    }

    static BrokerSynonym hours(String name) {
        return new BrokerSynonym(name, Unit.HOURS_TO_MS);
    }

    /**
     * Converts a broker key's value to the topic key's unit.
     *
     * @param brokerValue must be valid for the broker key; a negative number means "unlimited" and is returned
     *     unchanged
     */
    public String toTopicValue(String brokerValue) {
        if (unit == Unit.SAME) {
            return brokerValue;
        }
        long value = Long.parseLong(brokerValue.trim());
        return Long.toString(value < 0 ? value : Math.multiplyExact(value, unit.factor));
    }
}
