// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** AWS Signature Version 4 for requests to S3. */
final class S3Signature {

    /** Sent instead of the SHA-256 hash of an upload's body. The signed header Content-MD5 protects the body. */
    static final String UNSIGNED = "UNSIGNED-PAYLOAD";

    /** The hash of an empty body. */
    static final String EMPTY = sha256("");

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    /**
     * @param path the percent-encoded path
     * @param headers the headers with lower-case names, including {@code host}
     */
    record Unsigned(
            String method, String path, Map<String, String> query, Map<String, String> headers, String bodyHash) {

        String queryText() {
            return new TreeMap<>(query)
                    .entrySet().stream()
                            .map(it -> encode(it.getKey()) + "=" + encode(it.getValue()))
                            .collect(Collectors.joining("&"));
        }
    }

    private S3Signature() {}

    /** Returns the request's headers with those of the signature. */
    static Map<String, String> sign(Unsigned request, S3Login login, String region, Instant now) {
        String time = TIME.format(now);
        String day = time.substring(0, time.indexOf('T'));
        Map<String, String> headers = new TreeMap<>(request.headers());
        headers.put("x-amz-date", time);
        headers.put("x-amz-content-sha256", request.bodyHash());
        if (!login.sessionToken().isEmpty()) {
            headers.put("x-amz-security-token", login.sessionToken());
        }
        String names = String.join(";", headers.keySet());
        String lines = headers.entrySet().stream()
                .map(it -> it.getKey() + ":" + it.getValue() + "\n")
                .collect(Collectors.joining());
        String canonical = String.join(
                "\n", request.method(), request.path(), request.queryText(), lines, names, request.bodyHash());
        List<String> scope = List.of(day, region, "s3", "aws4_request");
        byte[] key = ("AWS4" + login.secretKey()).getBytes(UTF_8);
        for (String part : scope) {
            key = StoreKey.hmac(key, part);
        }
        String scopeText = String.join("/", scope);
        byte[] signature =
                StoreKey.hmac(key, String.join("\n", "AWS4-HMAC-SHA256", time, scopeText, sha256(canonical)));
        headers.put(
                "authorization",
                "AWS4-HMAC-SHA256 Credential=%s/%s,SignedHeaders=%s,Signature=%s"
                        .formatted(
                                login.keyId(), scopeText, names, HexFormat.of().formatHex(signature)));
        return headers;
    }

    /** Percent-encodes all but the unreserved characters of RFC 3986. */
    static String encode(String text) {
        return URLEncoder.encode(text, UTF_8)
                .replace("+", "%20")
                .replace("*", "%2A")
                .replace("%7E", "~");
    }

    private static String sha256(String text) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(text.getBytes(UTF_8)));
        } catch (GeneralSecurityException missing) {
            throw new IllegalStateException("this JDK has no SHA-256", missing);
        }
    }
}
