// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.util.Base64;
import java.util.stream.Stream;

/** Reads the user's name from a token without checking the signature. The name is for display only. */
final class ClaimedUser {

    private static final int PARTS_OF_JWT = 3;

    private ClaimedUser() {}

    /** Returns the name, or an empty string if the text is not a token or names no user. */
    static String of(String token) {
        String[] parts = token.split("\\.", PARTS_OF_JWT + 1);
        try {
            String payload = parts[parts.length == PARTS_OF_JWT ? 1 : 0];
            String json = new String(Base64.getUrlDecoder().decode(payload), UTF_8);
            JsonObject claims = json.stripLeading().startsWith("{") ? new JsonObject(json) : new JsonObject();
            return Stream.of("sub", "user", "iss")
                    .map(claims::getValue)
                    .filter(name -> name instanceof String || name instanceof Number)
                    .findFirst()
                    .map(String::valueOf)
                    .orElse("");
        } catch (DecodeException | IllegalArgumentException garbled) {
            return "";
        }
    }
}
