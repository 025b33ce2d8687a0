// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.relay;

import io.vertx.core.buffer.Buffer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;

/**
 * What a node tells the target about a client that it relays. It is part of the request for the stream, so only a node that
 * has proved the cluster's secret can send it.
 *
 * <pre>
 * header := version u8 (0), target i32, encrypted u8, port u16, address length u8, address, listener name
 * </pre>
 *
 * @param nodeId the target, which checks it because addresses can pass from one node to another
 * @param encrypted true if the client uses TLS. Both nodes then end their own TLS after the request's response, so that no
 *     byte is encrypted twice.
 */
public record RelayHeader(int nodeId, String listener, boolean encrypted, InetSocketAddress client) {

    private static final int ADDRESS_OFFSET = 9;

    public Buffer encode() {
        byte[] address = client.getAddress().getAddress();
        return Buffer.buffer()
                .appendByte((byte) 0)
                .appendInt(nodeId)
                .appendByte((byte) (encrypted ? 1 : 0))
                .appendUnsignedShort(client.getPort())
                .appendByte((byte) address.length)
                .appendBytes(address)
                .appendString(listener);
    }

    /** @throws IllegalArgumentException if the bytes are not a header of a known version */
    public static RelayHeader decode(Buffer bytes) {
        int end = bytes.length() < ADDRESS_OFFSET ? Integer.MAX_VALUE : ADDRESS_OFFSET + bytes.getUnsignedByte(8);
        if (end > bytes.length() || bytes.getByte(0) != 0) {
            throw new IllegalArgumentException("invalid relay header");
        }
        try {
            InetAddress address = InetAddress.getByAddress(bytes.getBytes(ADDRESS_OFFSET, end));
            return new RelayHeader(
                    bytes.getInt(1),
                    bytes.getString(end, bytes.length()),
                    bytes.getByte(5) != 0,
                    new InetSocketAddress(address, bytes.getUnsignedShort(6)));
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException("invalid address in a relay header", e);
        }
    }
}
