// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation.platform;

import io.netty.channel.EventLoopGroup;
import io.vertx.core.VertxOptions;
import io.vertx.core.dns.AddressResolverOptions;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.impl.transports.NioTransport;
import io.vertx.core.internal.VertxBootstrap;
import io.vertx.core.internal.VertxInternal;
import java.util.List;
import java.util.concurrent.ThreadFactory;

/** Creates real Vert.x instances whose event loops, worker pools and timers belong to a {@link SimProcess}. */
public final class SimVertx {

    private SimVertx() {}

    /** The instance has no real thread, and needs no closing. */
    public static VertxInternal create(SimProcess process) {
        VertxOptions options = new VertxOptions()
                .setEventLoopPoolSize(1)
                .setDisableTCCL(true)
                .setAddressResolverOptions(new AddressResolverOptions().addServer("127.0.0.1"))
                .setFileSystemOptions(
                        new FileSystemOptions().setFileCachingEnabled(false).setClassPathResolvingEnabled(false));
        VertxInternal vertx = (VertxInternal) VertxBootstrap.create()
                .options(options)
                .serviceProviders(List.of())
                .verticleFactories(List.of())
                .transport(new NioTransport() {
                    @Override
                    public EventLoopGroup eventLoopGroup(int type, int threads, ThreadFactory factory, int ioRatio) {
                        return new SimEventLoop(process);
                    }
                })
                .executorServiceFactory((factory, threads, maxThreads) -> new SimEventLoop(process))
                .init()
                .vertx();
        vertx.blockedThreadChecker().close();
        vertx.exceptionHandler(process.scheduler()::onUnhandled);
        return vertx;
    }
}
