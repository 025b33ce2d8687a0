// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.cli.wire;

/** A connection ended before the response, so the request may or may not have been carried out. */
final class ConnectionLost extends RuntimeException {

    ConnectionLost(String sentence, Throwable cause) {
        super(sentence, cause, false, false);
    }
}
