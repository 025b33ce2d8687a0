// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.epoll.EpollSocketChannel;
import java.lang.reflect.Method;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.ProduceRequest;

/**
 * Notices that a client has closed a connection from which the node does not read.
 *
 * <p>Netty's epoll transport then reads the whole socket buffer at once, and closes. That takes megabytes beyond the
 * request budget, so the connection closes at the first such read. A producer with {@code acks=0} would lose its last
 * records either way, so its hang-up is ignored until the node has read them. Other transports notice the end of a
 * connection only by reading.
 */
final class HangUpWatch {

    private static final int EPOLLERR = 0x8;
    private static final int EPOLLRDHUP = 0x2000;

    // Linux's TCP states.
    private static final int CLOSE = 7;
    private static final int CLOSE_WAIT = 8;

    // Netty has no option for this. HangUpTest fails if these methods change.
    private static final Method SET_FLAG = find("setFlag");
    private static final Method CLEAR_FLAG = find("clearFlag");

    private final Channel channel;
    private boolean producesWithoutAcks;

    HangUpWatch(Channel channel) {
        this.channel = channel;
    }

    private static Method find(String name) {
        try {
            Method method = Class.forName(
                            "io.netty.channel.epoll.AbstractEpollChannel",
                            false,
                            EpollSocketChannel.class.getClassLoader())
                    .getDeclaredMethod(name, int.class);
            method.setAccessible(true);
            return method;
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("unsupported version of Netty", e);
        }
    }

    void onRequest(AbstractRequest request) {
        if (!producesWithoutAcks && request instanceof ProduceRequest produce && produce.acks() == 0) {
            producesWithoutAcks = true;
            ignoreHangUp(channel);
        }
    }

    /** Lets the channel notice its end only by reading. */
    static void ignoreHangUp(Channel channel) {
        if (channel instanceof EpollSocketChannel && channel.isActive()) {
            try {
                // Netty cannot resume a channel that had no flag at all. This one is always in effect anyway.
                SET_FLAG.invoke(channel, EPOLLERR);
                CLEAR_FLAG.invoke(channel, EPOLLRDHUP);
            } catch (ReflectiveOperationException e) {
                throw new ChannelException("cannot clear EPOLLRDHUP", e);
            }
        }
    }

    /** Undoes {@link #ignoreHangUp}. */
    static void noticeHangUp(Channel channel) {
        if (channel instanceof EpollSocketChannel && channel.isActive()) {
            try {
                SET_FLAG.invoke(channel, EPOLLRDHUP);
            } catch (ReflectiveOperationException e) {
                throw new ChannelException("cannot set EPOLLRDHUP", e);
            }
        }
    }

    /** Returns true if the peer has reset the connection. */
    static boolean isReset(Channel channel) {
        return channel instanceof EpollSocketChannel socket
                && socket.isActive()
                && socket.tcpInfo().state() == CLOSE;
    }

    /** Returns true if the client has reset the connection, or has closed it and expects responses. */
    boolean isAbandoned() {
        if (!(channel instanceof EpollSocketChannel socket) || !socket.isActive()) {
            return false;
        }
        int state = socket.tcpInfo().state();
        return state == CLOSE || state == CLOSE_WAIT && !producesWithoutAcks;
    }
}
