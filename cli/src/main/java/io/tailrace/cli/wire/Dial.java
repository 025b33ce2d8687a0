// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.wire;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import javax.net.ssl.SSLException;

/** Opens connections, and explains connection failures to the user. */
final class Dial {

    private static final int CONNECT_TIMEOUT_MS = 5_000;

    private Dial() {}

    static Socket connect(Address to, Security security) {
        try {
            Socket socket = connect(to);
            socket.setTcpNoDelay(true);
            return security.isEncrypted() ? security.encrypt(socket, to, CONNECT_TIMEOUT_MS) : socket;
        } catch (IOException failure) {
            throw toCommandException(to, failure);
        }
    }

    /**
     * Connects to the first of the host's IP addresses that accepts. For example, localhost has an IPv4 and an IPv6
     * address.
     */
    private static Socket connect(Address to) throws IOException {
        IOException first = null;
        for (InetAddress address : Names.resolve(to.host())) {
            // Bypass proxies, as Kafka's clients do. That also saves the time in which the default proxy selector reads
            // its files.
            Socket socket = new Socket(Proxy.NO_PROXY);
            try {
                socket.connect(new InetSocketAddress(address, to.port()), CONNECT_TIMEOUT_MS);
                return socket;
            } catch (IOException refused) {
                socket.close();
                first = first == null ? refused : first;
            }
        }
        throw first == null ? new UnknownHostException(to.host()) : first;
    }

    static CommandException toCommandException(Address at, IOException failure) {
        if (failure instanceof UnknownHostException) {
            return new CommandException("there is no host " + at.host(), failure)
                    .withAdvice("name a broker with --server HOST:PORT");
        }
        if (failure instanceof SSLException) {
            return tls(at, failure);
        }
        if (failure instanceof ConnectException) {
            return new CommandException("nothing listens on " + at, failure)
                    .withAdvice("start a broker with bin/tailrace start, or name one with --server HOST:PORT");
        }
        if (failure instanceof SocketTimeoutException) {
            return new CommandException(at + " does not answer", failure)
                    .withAdvice("check the address and the firewall, or name another broker with --server");
        }
        return new CommandException("cannot talk to " + at + ": " + failure.getMessage(), failure)
                .withAdvice("name another broker with --server");
    }

    private static CommandException tls(Address at, IOException failure) {
        String why = String.valueOf(failure.getMessage());
        if (why.contains("Unsupported or unrecognized SSL message")) {
            return new CommandException(at + " does not speak TLS", failure)
                    .withAdvice("leave out --tls (or security.protocol)");
        }
        if (why.contains("Remote host terminated")) {
            return new CommandException(at + " closed the connection before it was encrypted", failure)
                    .withAdvice("if it speaks no TLS, leave out --tls, else see its log");
        }
        if (why.contains("PKIX") || why.contains("trustAnchors")) {
            return new CommandException("the certificate of " + at + " is not trusted by this machine", failure)
                    .withAdvice("add -X ssl.truststore.type=PEM -X ssl.truststore.location=FILE");
        }
        if (why.contains("No subject alternative") || why.contains("No name matching")) {
            return new CommandException("the certificate of " + at + " is for another name: " + why, failure);
        }
        if (why.contains("certificate_required") || why.contains("bad_certificate")) {
            return new CommandException(at + " requires a client certificate", failure)
                    .withAdvice("name its file with -X ssl.keystore.location=FILE");
        }
        return new CommandException("no TLS with " + at + ": " + why, failure);
    }
}
