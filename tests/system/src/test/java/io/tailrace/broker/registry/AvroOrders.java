// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.Http;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import org.apache.avro.io.BinaryEncoder;
import org.apache.avro.io.EncoderFactory;

/** Orders as Avro's own encoder writes them, and their registration. */
public final class AvroOrders {

    public static final String SCHEMA =
            """
            {"type":"record","name":"Order","namespace":"shop","fields":[
              {"name":"id","type":"long"},
              {"name":"customer","type":{"type":"record","name":"Customer","fields":[{"name":"name","type":"string"},{"name":"city","type":"string"}]}},
              {"name":"total","type":"double"},
              {"name":"status","type":{"type":"enum","name":"Status","symbols":["OPEN","SHIPPED"]}}]}""";

    private AvroOrders() {}

    /** An order without a frame; those with odd ids are shipped. */
    public static byte[] payload(long id, String name) {
        try {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            BinaryEncoder out = EncoderFactory.get().directBinaryEncoder(bytes, null);
            out.writeLong(id);
            out.writeString(name);
            out.writeString("Zürich");
            out.writeDouble(12.5);
            out.writeEnum((int) (id % 2));
            return bytes.toByteArray();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static byte[] order(int schemaId, long id, String name) {
        return framed(schemaId, payload(id, name));
    }

    public static byte[] framed(int schemaId, byte... payload) {
        return ByteBuffer.allocate(5 + payload.length)
                .put((byte) 0)
                .putInt(schemaId)
                .put(payload)
                .array();
    }

    /** @param headers pairs of name and value */
    public static HttpResponse<String> send(String method, String url, String body, String... headers)
            throws Exception {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url))
                .header("content-type", "application/json")
                .method(method, HttpRequest.BodyPublishers.ofString(body));
        for (int i = 0; i < headers.length; i += 2) {
            request.header(headers[i], headers[i + 1]);
        }
        return Http.send(request);
    }

    /** Returns the schema's id. */
    public static int register(int httpPort, String subject, String type, String schema, String... headers)
            throws Exception {
        HttpResponse<String> response = send(
                "POST",
                "http://127.0.0.1:" + httpPort + "/subjects/" + subject + "/versions",
                new JsonObject().put("schemaType", type).put("schema", schema).encode(),
                headers);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return new JsonObject(response.body()).getInteger("id");
    }
}
