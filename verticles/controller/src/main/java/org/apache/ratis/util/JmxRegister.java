// SPDX-License-Identifier: Apache-2.0
package org.apache.ratis.util;

import java.util.function.Supplier;

/**
 * Replaces Ratis' class of the same name with one that registers nothing.
 *
 * <p>Ratis registers each server with JMX, and no setting turns that off. Starting the platform's JMX server costs more
 * CPU than starting Ratis itself. This class takes effect because its module precedes Ratis on the class path; Ratis'
 * class would only slow the node's start.
 */
public class JmxRegister {

    /** Registers nothing, and returns an empty name. */
    public synchronized String register(Object bean, Iterable<Supplier<String>> names) {
        return "";
    }

    /** Returns false, because nothing was registered. */
    public synchronized boolean unregister() {
        return false;
    }
}
