// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.kafkatools;

import io.tailrace.cli.wire.Address;
import io.tailrace.cli.wire.CommandException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.Optional;

/** Detects that a tool is about to contact brokers that are not running. The tool would print unhelpful errors for a minute. */
final class SilentServers {

    private static final String OPTION = "--bootstrap-server";
    private static final int CONNECT_TIMEOUT_MS = 1_000;

    private SilentServers() {}

    /** Returns a hint for the user, or empty if a broker is listening or none is named. */
    static Optional<String> hint(List<String> words) {
        return named(words)
                .filter(servers -> !isAnyListening(servers))
                .map(servers -> "nothing listens on " + servers + " yet; start a broker with "
                        + KafkaScripts.script("tailrace") + " start. Trying anyway …");
    }

    private static Optional<String> named(List<String> words) {
        for (int i = 0; i < words.size(); i++) {
            String word = words.get(i);
            if (word.startsWith(OPTION + "=")) {
                return Optional.of(word.substring(OPTION.length() + 1));
            }
            if (word.equals(OPTION) && i + 1 < words.size()) {
                return Optional.of(words.get(i + 1));
            }
        }
        return Optional.empty();
    }

    private static boolean isAnyListening(String servers) {
        try {
            return Address.list(servers).stream().anyMatch(SilentServers::isListening);
        } catch (CommandException unreadable) {
            return true; // the tool reports the invalid address
        }
    }

    private static boolean isListening(Address address) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(address.host(), address.port()), CONNECT_TIMEOUT_MS);
            return true;
        } catch (IOException nobody) {
            return false;
        }
    }
}
