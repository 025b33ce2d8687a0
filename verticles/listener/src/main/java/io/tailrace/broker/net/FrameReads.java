// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.util.UncheckedBooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the buffer that Netty reads into: the frame that is being assembled, or a small buffer of adaptive size. One event loop
 * uses it.
 */
public final class FrameReads implements RecvByteBufAllocator {

    /**
     * Starts small, so that ten thousand idle connections cost little. It grows to the size at which a frame gets its
     * own buffer.
     */
    private static final AdaptiveRecvByteBufAllocator ADAPTIVE =
            new AdaptiveRecvByteBufAllocator(256, 1024, FrameAssembler.FIRST_BYTES);

    /** With a heap of up to 512 MiB, Netty's default allocator reuses no larger buffers. */
    private static final int SMALL_BYTES = 16 * 1024;

    private Supplier<@Nullable ByteBuf> target;

    public FrameReads(Supplier<@Nullable ByteBuf> target) {
        this.target = target;
    }

    /** Directs a channel's reads. Netty keeps the allocator of the first read, so one that the channel has is changed in place. */
    static void guide(Channel channel, Supplier<@Nullable ByteBuf> target) {
        if (channel.config().getRecvByteBufAllocator() instanceof FrameReads reads) {
            reads.target = target;
        } else {
            channel.config().setRecvByteBufAllocator(new FrameReads(target));
        }
    }

    @Override
    @SuppressWarnings("deprecation") // the type that Netty's own transports cast to
    public Handle newHandle() {
        return new Guided((ExtendedHandle) ADAPTIVE.newHandle());
    }

    @SuppressWarnings("deprecation")
    private final class Guided extends DelegatingHandle implements ExtendedHandle {

        private final ExtendedHandle adaptive;

        Guided(ExtendedHandle adaptive) {
            super(adaptive);
            this.adaptive = adaptive;
        }

        @Override
        public ByteBuf allocate(ByteBufAllocator alloc) {
            ByteBuf frame = target.get();
            return frame != null
                    ? frame
                    : adaptive.allocate(adaptive.guess() > SMALL_BYTES ? FrameAssembler.POOL : alloc);
        }

        @Override
        public void reset(ChannelConfig config) {
            adaptive.reset(config);
        }

        @Override
        public boolean continueReading(UncheckedBooleanSupplier maybeMoreDataSupplier) {
            return adaptive.continueReading(maybeMoreDataSupplier);
        }
    }
}
