// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.spring;

import io.tailrace.client.ClientOptions;

/** A bean that changes the client's options after the properties are applied, for example to log in with tokens. */
@FunctionalInterface
public interface ClientOptionsCustomizer {

    /** Returns the options to use instead of the given ones. */
    ClientOptions customize(ClientOptions options);
}
