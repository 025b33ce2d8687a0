// SPDX-License-Identifier: Apache-2.0
package org.apache.ratis.util;

import java.util.function.Supplier;

/**
 * Replaces Ratis' class of the same name with one that registers nothing.
 *
 * <p>Ratis registers each server with JMX, and no setting turns that off. The first use of the platform's JMX server
 * costs a start more CPU than all of Ratis does: it also parses the configurations of the flight recorder. This module
 * comes before Ratis on every class path; otherwise a start would only be slower.
 */
public class JmxRegister {

    /** Returns no name: nothing was registered. */
    public synchronized String register(Object bean, Iterable<Supplier<String>> names) {
        return "";
    }

    /** Returns false, because nothing was registered. */
    public synchronized boolean unregister() {
        return false;
    }
}
