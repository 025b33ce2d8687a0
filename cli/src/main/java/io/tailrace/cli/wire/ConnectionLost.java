// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.wire;

/**
 * Thrown when a connection closes before the response has arrived. The broker may or may not have carried out the
 * request.
 */
final class ConnectionLost extends RuntimeException {

    ConnectionLost(String sentence, Throwable cause) {
        super(sentence, cause, false, false);
    }
}
