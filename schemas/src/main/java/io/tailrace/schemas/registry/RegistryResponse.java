// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

/** An HTTP status and a body. */
public record RegistryResponse(int status, String body) {

    private static final int OK = 200;

    static RegistryResponse ok(String body) {
        return new RegistryResponse(OK, body);
    }

    public boolean isOk() {
        return status == OK;
    }
}
