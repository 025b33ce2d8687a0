// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.tailrace.gateway.frames.DirectOutput;
import java.io.ByteArrayOutputStream;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Direct writes share a TLS connection with Netty's handler. A lost, repeated or reordered record fails the client's decryption. */
@Timeout(120)
@EnabledOnOs(OS.LINUX)
final class DirectOutputIT {

    private static final int[] MAX_SIZES = {100, 3_000, 16_384, 40_000};

    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
    private final CompletableFuture<ChannelHandlerContext> connected = new CompletableFuture<>();
    private final ByteBuffer shared = ByteBuffer.allocateDirect(40_000);
    private final ByteBuffer scratch = ByteBuffer.allocateDirect(DirectOutput.SCRATCH_BYTES);
    private final Random random = new Random(1);

    @TempDir
    Path dir;

    @AfterEach
    void close() {
        loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
    }

    @ParameterizedTest
    @CsvSource({"JDK, TLSv1.2", "JDK, TLSv1.3", "OPENSSL, TLSv1.2", "OPENSSL, TLSv1.3"})
    void aSlowReaderGetsAllBytesInOrder(SslProvider provider, String protocol) throws Exception {
        SSLContext credulous = SSLContext.getInstance(protocol);
        credulous.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
        try (SSLSocket client = (SSLSocket) credulous.getSocketFactory().createSocket("127.0.0.1", listen(provider))) {
            client.setSoTimeout(60_000);
            client.getOutputStream().write(0);
            ChannelHandlerContext server = connected.get();
            for (int round = 0; round < 12; round++) {
                if (protocol.equals("TLSv1.3") && round % 3 == 1) {
                    client.startHandshake(); // asks the server to update its keys
                }
                int maxSize = MAX_SIZES[round % MAX_SIZES.length];
                byte[] sent = loop.submit(() -> fill(server, maxSize)).get();
                assertThat(client.getInputStream().readNBytes(sent.length)).isEqualTo(sent);
            }
        }
    }

    /** Writes until the socket is full and Netty has a backlog. Some bytes wait unflushed in the TLS handler. */
    private byte[] fill(ChannelHandlerContext server, int maxSize) {
        DirectOutput output = new DirectOutput(server);
        ByteArrayOutputStream sent = new ByteArrayOutputStream();
        do {
            byte[] bytes = new byte[random.nextBoolean() ? maxSize : random.nextInt(1, maxSize)];
            random.nextBytes(bytes);
            if (random.nextInt(10) == 0) {
                server.write(server.alloc().buffer().writeByte(7));
                sent.write(7);
            }
            output.write(shared.clear().put(bytes).flip(), scratch);
            sent.writeBytes(bytes);
        } while (server.channel().isWritable());
        return sent.toByteArray();
    }

    private int listen(SslProvider provider) throws Exception {
        char[] password = Certificates.PASSWORD.toCharArray();
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(KeyStore.getInstance(new Certificates(dir).identity("node").toFile(), password), password);
        SslContext tls = SslContextBuilder.forServer(keys).sslProvider(provider).build();
        Channel port = new ServerBootstrap()
                .group(loop)
                .channel(EpollServerSocketChannel.class)
                .childOption(ChannelOption.SO_SNDBUF, 65_536)
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        channel.pipeline()
                                .addLast(tls.newHandler(channel.alloc()), new SimpleChannelInboundHandler<>() {
                                    @Override
                                    protected void channelRead0(ChannelHandlerContext context, Object firstByte) {
                                        connected.complete(context);
                                    }
                                });
                    }
                })
                .bind("127.0.0.1", 0)
                .sync()
                .channel();
        return ((InetSocketAddress) port.localAddress()).getPort();
    }
}
