// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import io.tailrace.broker.kafkatools.RunningBrokers;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** {@code tailrace stop}, which is {@code kafka-server-stop.sh} by a shorter name. */
@Command(
        name = "stop",
        mixinStandardHelpOptions = true,
        description = "Stops the brokers of this installation, and waits until they have ended.")
public final class StopCommand implements Callable<Integer> {

    public StopCommand() {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        return RunningBrokers.stop(RunningBrokers.home());
    }
}
