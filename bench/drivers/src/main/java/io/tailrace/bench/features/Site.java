// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.features;

import io.tailrace.bench.Cleanup;
import io.tailrace.bench.Clients;
import io.tailrace.bench.Target;
import io.tailrace.bench.local.TailraceNode;
import io.tailrace.bench.servers.LocalServer;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/** What the trials of a run share: nodes, files and prepared topics. Each is created when the first trial needs it. */
final class Site implements AutoCloseable {

    record Node(LocalServer server, Target target, Http http) {}

    private final TailraceNode build;
    private final LocalServer.Place place;
    private final PrintStream err;
    private final Cleanup cleanup = new Cleanup();
    private final Map<Map<String, String>, Node> nodes = new HashMap<>();
    private final Map<String, String> prepared = new HashMap<>();
    private final Path folder;
    private final Vertx vertx = Vertx.vertx();
    private @Nullable Node kafka;

    Site(TailraceNode build, LocalServer.Place place, PrintStream err) throws IOException, InterruptedException {
        this.build = build;
        this.place = place;
        this.err = err;
        cleanup.add(() -> vertx.close().await());
        folder = newFolder(place.parent());
    }

    TailraceNode build() {
        return build;
    }

    Path folder() {
        return folder;
    }

    Vertx vertx() {
        return vertx;
    }

    /** Returns an empty folder, which is deleted at the end of the run. */
    Path newFolder(Path parent) throws IOException, InterruptedException {
        return newServer(new LocalServer.Place(parent, place.cores(), false)).folder();
    }

    private LocalServer newServer(LocalServer.Place where) throws IOException, InterruptedException {
        LocalServer server = new LocalServer(where);
        cleanup.add(server::close);
        return server;
    }

    /** Returns the node that has these settings. It replaces one that has died, so that only the row that ended it fails. */
    Node node(Map<String, String> settings) throws Exception {
        Node node = nodes.get(settings);
        if (node != null && !node.server().isAlive()) {
            err.println("a node has died: " + node.server().log());
            prepared.clear();
            node = null;
        }
        if (node == null) {
            LocalServer server = newServer(place);
            Target target = server.start(build, settings);
            Http http = new Http(LocalServer.HOST + ":" + server.httpPort());
            server.await(() -> http.get("/readyz"));
            err.println("a node runs as process " + server.pid() + " on " + target.bootstrap());
            node = new Node(server, target, http);
            nodes.put(settings, node);
        }
        return node;
    }

    /** Returns an Apache Kafka with its defaults. Nothing listens at its HTTP address. */
    Node kafka() throws Exception {
        if (kafka == null) {
            LocalServer server = newServer(place);
            Target target = server.startKafka(err);
            Clients.awaitCluster(target);
            kafka = new Node(server, target, new Http(LocalServer.HOST + ":" + server.httpPort()));
        }
        return kafka;
    }

    /** Prepares something that trials only read, unless an earlier trial has done so, and returns its name. */
    String once(String what, Callable<String> preparation) throws Exception {
        String name = prepared.get(what);
        if (name == null) {
            name = preparation.call();
            prepared.put(what, name);
        }
        return name;
    }

    @Override
    public void close() throws IOException {
        cleanup.close();
    }
}
