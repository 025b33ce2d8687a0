// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import io.tailrace.broker.config.ConfigException;
import java.io.IOException;
import org.apache.kafka.common.KafkaException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Help;

/** Reports the exception that ends a command: one line if the operator can fix it, and a stack trace otherwise. */
public final class Failures {

    private static final Logger LOG = LoggerFactory.getLogger(Failures.class);

    private Failures() {}

    /** Prints or logs the failure, and returns the exit code. */
    public static int handle(Exception failure, String command) {
        if (failure instanceof ConfigException || failure instanceof RefusedException) {
            System.err.println(Help.defaultColorScheme(Help.Ansi.AUTO).errorText("tailrace: " + failure.getMessage()));
            return failure instanceof ConfigException ? 2 : 1;
        }
        if (failure instanceof KafkaException || failure.getCause() instanceof IOException) {
            System.err.println(Help.defaultColorScheme(Help.Ansi.AUTO).errorText("tailrace: " + message(failure)));
            return 1;
        }
        LOG.error("{} failed", command, failure);
        return 1;
    }

    /** Returns the broker's error message, or that of the connection failure. */
    private static String message(Exception failure) {
        Throwable cause = failure.getCause() instanceof IOException ? failure.getCause() : failure;
        return cause.getMessage() == null ? cause.getClass().getSimpleName() : cause.getMessage();
    }
}
