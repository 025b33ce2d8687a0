// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerRequest;
import java.net.URI;
import java.net.URLDecoder;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.List;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;

/** The subset of an S3 server that the store uses, on loopback. It can hang, or fail some requests. */
final class SmallBucket {

    private static final int PAGE = 2;

    final NavigableMap<String, Buffer> objects = new ConcurrentSkipListMap<>();
    final AtomicInteger puts = new AtomicInteger();
    final AtomicInteger toFail = new AtomicInteger();
    final AtomicInteger connections = new AtomicInteger();
    final AtomicInteger toDamage = new AtomicInteger();
    final AtomicInteger toCut = new AtomicInteger();
    final AtomicInteger toTimeOut = new AtomicInteger();
    final URI endpoint;
    volatile boolean hangs;
    volatile String login;
    volatile long msPerByte;
    private final Vertx vertx;

    SmallBucket(Vertx vertx) {
        this.vertx = vertx;
        HttpServer server = vertx.createHttpServer()
                .connectionHandler(connection -> {
                    connections.incrementAndGet();
                    connection.closeHandler(closed -> connections.decrementAndGet());
                })
                .requestHandler(request -> request.body().onSuccess(body -> answer(request, body)))
                .listen(0, "127.0.0.1")
                .await();
        endpoint = URI.create("http://127.0.0.1:" + server.actualPort());
    }

    private void answer(HttpServerRequest request, Buffer body) {
        String[] path = URLDecoder.decode(request.path(), UTF_8).split("/", 3);
        puts.addAndGet(request.method().equals(HttpMethod.PUT) ? 1 : 0);
        login = request.getHeader("authorization") + " " + request.getHeader("x-amz-security-token");
        if (hangs) {
            return;
        }
        if (toFail.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
            reject(request, 503, "SlowDown");
        } else if (toCut.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
            request.connection().close();
        } else if (toTimeOut.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
            reject(request, 400, "RequestTimeout");
        } else if (!path[1].equals("bucket")) {
            reject(request, 404, "NoSuchBucket");
        } else if (path.length == 2) {
            list(request);
        } else if (request.method().equals(HttpMethod.PUT)) {
            put(request, path[2], body);
        } else if (request.method().equals(HttpMethod.DELETE)) {
            objects.remove(path[2]);
            request.response().setStatusCode(204).end();
        } else {
            read(request, objects.get(path[2]));
        }
    }

    private void put(HttpServerRequest request, String name, Buffer body) {
        if (toDamage.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
            body.setByte(0, (byte) (body.getByte(0) ^ 1));
        }
        String checksum = request.getHeader("content-md5");
        if (checksum == null) {
            reject(request, 400, "InvalidRequest"); // as AWS does for a bucket with Object Lock
        } else if (!checksum.equals(md5(body))) {
            reject(request, 400, "BadDigest");
        } else {
            objects.put(name, body);
            request.response().end();
        }
    }

    private static String md5(Buffer body) {
        try {
            return Base64.getEncoder()
                    .encodeToString(MessageDigest.getInstance("MD5").digest(body.getBytes()));
        } catch (GeneralSecurityException missing) {
            throw new AssertionError(missing);
        }
    }

    private void read(HttpServerRequest request, Buffer object) {
        String[] range = request.getHeader("range").split("[=-]", -1);
        int first = Integer.parseInt(range[1]);
        if (object == null) {
            reject(request, 404, "NoSuchKey");
        } else if (first >= object.length()) {
            reject(request, 416, "InvalidRange");
        } else {
            Buffer body = object.getBuffer(first, Math.min(object.length(), Integer.parseInt(range[2]) + 1));
            request.response().setStatusCode(206).putHeader("content-length", Integer.toString(body.length()));
            send(request, body);
        }
    }

    private void send(HttpServerRequest request, Buffer rest) {
        if (msPerByte == 0 || rest.length() == 1) {
            request.response().end(rest);
        } else {
            request.response().write(rest.getBuffer(0, 1));
            vertx.setTimer(msPerByte, due -> send(request, rest.getBuffer(1, rest.length())));
        }
    }

    private void list(HttpServerRequest request) {
        String prefix = request.getParam("prefix");
        List<String> rest = objects.keySet().stream()
                .filter(name -> name.startsWith(prefix))
                .map(name -> name.indexOf('/', prefix.length()) < 0 || request.getParam("delimiter") == null
                        ? name
                        : name.substring(0, name.indexOf('/', prefix.length()) + 1))
                .distinct()
                .filter(name -> name.compareTo(request.getParam("continuation-token", "")) > 0)
                .toList();
        StringBuilder xml = new StringBuilder("<ListBucketResult><Prefix>" + prefix + "</Prefix>");
        rest.stream()
                .limit(PAGE)
                .forEach(name -> xml.append((name.endsWith("/")
                                ? "<CommonPrefixes><Prefix>%s</Prefix></CommonPrefixes>"
                                : "<Contents><Key>%s</Key></Contents>")
                        .replace("%s", name)));
        if (rest.size() > PAGE) {
            xml.append("<IsTruncated>true</IsTruncated><NextContinuationToken>" + rest.get(PAGE - 1)
                    + "</NextContinuationToken>");
        }
        request.response().end(xml + "</ListBucketResult>");
    }

    private static void reject(HttpServerRequest request, int status, String code) {
        request.response().setStatusCode(status).end("<Error><Code>" + code + "</Code></Error>");
    }
}
