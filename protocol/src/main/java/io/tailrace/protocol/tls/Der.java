// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.tls;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;

/** One value of ASN.1 in DER. Methods throw {@link IllegalArgumentException} for malformed bytes. */
public final class Der {

    static final int INTEGER = 0x02;
    static final int OCTET_STRING = 0x04;
    static final int OBJECT_ID = 0x06;
    static final int SEQUENCE = 0x30;

    private static final int MAX_CHILDREN = 16;

    private final byte[] bytes;
    private final int start;
    private final int contentStart;
    private final int end;

    /** Reads the first value of the bytes. */
    Der(byte[] bytes) {
        this(bytes, 0, bytes.length);
    }

    private Der(byte[] bytes, int start, int limit) {
        require(limit - start >= 2);
        int at = start + 2;
        int length = bytes[start + 1] & 0xff;
        if (length >= 0x80) {
            int digits = length - 0x80;
            require(digits >= 1 && digits <= 3 && digits <= limit - at);
            length = new BigInteger(1, bytes, at, digits).intValue();
            at += digits;
        }
        require(length <= limit - at);
        this.bytes = bytes;
        this.start = start;
        this.contentStart = at;
        this.end = at + length;
    }

    private static void require(boolean isWellFormed) {
        if (!isWellFormed) {
            throw new IllegalArgumentException("the private key is damaged");
        }
    }

    int tag() {
        return bytes[start] & 0xff;
    }

    byte[] content() {
        return Arrays.copyOfRange(bytes, contentStart, end);
    }

    String hex() {
        return HexFormat.of().formatHex(bytes, contentStart, end);
    }

    List<Der> children() {
        List<Der> children = new ArrayList<>();
        int at = contentStart;
        while (at < end) {
            require(children.size() < MAX_CHILDREN);
            Der child = new Der(bytes, at, end);
            children.add(child);
            at = child.end;
        }
        return children;
    }

    Der child(int index) {
        List<Der> children = children();
        require(index < children.size());
        return children.get(index);
    }

    /** Encodes a value: its tag, its length, and the parts as its content. */
    public static byte[] encode(int tag, byte[]... parts) {
        int length = Stream.of(parts).mapToInt(part -> part.length).sum();
        ByteArrayOutputStream value = new ByteArrayOutputStream();
        value.write(tag);
        int digits = length < 0x80 ? 0 : Integer.BYTES - Integer.numberOfLeadingZeros(length) / 8;
        value.write(digits == 0 ? length : 0x80 | digits);
        for (int i = digits - 1; i >= 0; i--) {
            value.write(length >> (8 * i));
        }
        Stream.of(parts).forEach(value::writeBytes);
        return value.toByteArray();
    }
}
