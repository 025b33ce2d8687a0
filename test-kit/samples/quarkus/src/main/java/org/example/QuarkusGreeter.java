// SPDX-License-Identifier: Apache-2.0
package org.example;

import jakarta.enterprise.context.ApplicationScoped;
import org.eclipse.microprofile.reactive.messaging.Incoming;
import org.eclipse.microprofile.reactive.messaging.Outgoing;

/** The channels of client/smallrye/README.md. */
@ApplicationScoped
public class QuarkusGreeter {

    @Incoming("names")
    @Outgoing("greetings")
    String greet(String name) {
        return "hello " + name;
    }
}
