// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.tests;

import io.tailrace.support.FreePorts;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** A proxy on loopback. Unlike a cut cable, its port is closed while it is off, as that of a stopped node is. */
final class SwitchedPort {

    final int port = FreePorts.one();
    final int target = FreePorts.one();

    private final Vertx vertx;
    private final NetClient net;
    private final Set<NetSocket> sockets = ConcurrentHashMap.newKeySet();
    private NetServer server;

    SwitchedPort(Vertx vertx) {
        this.vertx = vertx;
        this.net = vertx.createNetClient();
    }

    String address() {
        return "127.0.0.1:" + port;
    }

    void setOn(boolean isOn) {
        if (isOn && server == null) {
            server = vertx.createNetServer()
                    .connectHandler(this::connect)
                    .listen(port, "127.0.0.1")
                    .await();
        } else if (!isOn && server != null) {
            server.close().await();
            server = null;
        }
    }

    /** Holds back the node's responses on the open connections. */
    void setSilent(boolean isSilent) {
        sockets.forEach(isSilent ? NetSocket::pause : NetSocket::resume);
    }

    private void connect(NetSocket near) {
        near.pause();
        net.connect(target, "127.0.0.1").onFailure(refused -> near.close()).onSuccess(far -> {
            sockets.add(far);
            far.pipeTo(near).onComplete(done -> sockets.remove(far));
            near.pipeTo(far);
        });
    }
}
