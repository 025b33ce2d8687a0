// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import io.tailrace.broker.Broker;
import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.config.ListenerAddress;
import java.io.File;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** The text that a node prints after its start: its addresses, and the commands to try next. */
final class Banner {

    private Banner() {}

    /**
     * Prints the banner.
     *
     * @param ports the bound ports by listener name
     * @param inContainer whether the node is the first process of a container, whose log is read from outside
     */
    static void print(BrokerConfig config, Map<String, Integer> ports, boolean inContainer, PrintStream out) {
        ListenerAddress easiest = easiest(config.listeners().bound());
        StringBuilder text = new StringBuilder();
        text.append("\nTailrace node ")
                .append(config.node().id())
                .append(startedIn())
                .append("\n\n");
        for (ListenerAddress address : config.listeners().bound()) {
            text.append("  Kafka   ").append(dialled(address, config, ports)).append('\n');
        }
        if (ports.containsKey(Broker.HTTP)) {
            String host = config.http().host();
            if (inContainer && ListenerAddress.wildcard(host)) {
                host = advertised(easiest, config).map(ListenerAddress::host).orElse(host);
            }
            text.append(config.http().encrypts() ? "  Web     https://" : "  Web     http://")
                    .append(dialled(host, ports.get(Broker.HTTP)))
                    .append("/\n");
        }
        text.append("  Data    ")
                .append(config.storage().dirs().stream().map(Path::toString).collect(Collectors.joining(", ")))
                .append('\n');
        text.append("\nPorts:\n");
        new Ports(config)
                .describe(ports)
                .forEach(line -> text.append("  ").append(line).append('\n'));
        boolean isOpen = !easiest.isEncrypted() && !easiest.asksForPassword();
        String first = dialled(easiest, config, ports) + (isOpen ? "" : " --command-config FILE");
        text.append(inContainer ? "\nTry it in this container:\n" : "\nTry it:\n")
                .append(command("tailrace", ""))
                .append(" produce greetings --server ")
                .append(first)
                .append('\n')
                .append(command("tailrace", ""))
                .append(" consume greetings --server ")
                .append(first)
                .append('\n')
                .append(command("kafka-topics", ".sh"))
                .append(" --list --bootstrap-server ")
                .append(first)
                .append(
                        isOpen
                                ? "\n"
                                : "\n"
                                        + "FILE has a user's security.protocol and sasl.* or ssl.* settings, as for"
                                        + " Kafka's clients.\n")
                .append(inContainer ? "\nStopping the container stops the node cleanly.\n" : "\nCtrl-C stops it.\n");
        out.println(text);
    }

    /** Returns the one line that takes the banner's place in a log that programs read. */
    static String line(BrokerConfig config, Map<String, Integer> ports) {
        return "Tailrace node " + config.node().id() + startedIn() + ": Kafka at "
                + config.listeners().bound().stream()
                        .map(address -> dialled(address, config, ports))
                        .collect(Collectors.joining(", "))
                + (ports.containsKey(Broker.HTTP)
                        ? "; HTTP at " + dialled(config.http().host(), ports.get(Broker.HTTP))
                        : "")
                + ". Ports: " + String.join("; ", new Ports(config).describe(ports));
    }

    /**
     * Returns the path of a script as the user must type it. A service or container runs outside the installation
     * directory.
     */
    private static String command(String name, String shellEnding) {
        Path script = File.separatorChar == '/'
                ? Path.of("bin", name + shellEnding)
                : Path.of("bin", "windows", name + ".bat");
        Path here = Path.of("").toAbsolutePath();
        Path home = Path.of(System.getProperty("tailrace.home", here.toString()));
        String typed =
                home.equals(here) ? script.toString() : home.resolve(script).toString();
        return "  " + (typed.contains(" ") ? '"' + typed + '"' : typed);
    }

    /** Returns the first listener that needs neither TLS nor a password, or else the first listener. */
    private static ListenerAddress easiest(List<ListenerAddress> listeners) {
        return listeners.stream()
                .filter(it -> !it.isEncrypted() && !it.asksForPassword())
                .findFirst()
                .orElse(listeners.get(0));
    }

    /** Returns the advertised address, or else the one that the listener is bound to. */
    private static String dialled(ListenerAddress bound, BrokerConfig config, Map<String, Integer> ports) {
        return advertised(bound, config)
                .map(advertised -> dialled(advertised.host(), advertised.port()))
                .orElseGet(() -> dialled(bound.host(), ports.getOrDefault(bound.name(), bound.port())));
    }

    private static Optional<ListenerAddress> advertised(ListenerAddress bound, BrokerConfig config) {
        return config.listeners().advertised().stream()
                .filter(advertised -> advertised.name().equals(bound.name()))
                .findFirst();
    }

    private static String dialled(String host, int port) {
        String name = ListenerAddress.wildcard(host) ? "localhost" : host;
        return (name.indexOf(':') >= 0 ? "[" + name + "]" : name) + ":" + port;
    }

    private static String startedIn() {
        return ProcessHandle.current()
                .info()
                .startInstant()
                .map(start -> Duration.between(start, Instant.now()).toMillis() / 1000.0)
                .map(seconds -> String.format(Locale.ROOT, " serves after %.2f s", seconds))
                .orElse(" serves");
    }
}
