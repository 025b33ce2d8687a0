// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol;

import org.apache.kafka.common.requests.AbstractRequest;

/** Parses the body of a request with the generated readers of kafka-clients. */
public final class RequestBody {

    private RequestBody() {}

    /**
     * Reads the body of a request whose version kafka-clients supports. Trailing bytes are ignored, as in Kafka.
     *
     * @throws MalformedFrameException if the bytes are invalid
     * @throws HeapBudgetException if the reader's meter refuses memory
     */
    public static AbstractRequest read(RequestHead head, GuardedReader frame) {
        try {
            return AbstractRequest.parseRequest(head.api(), head.version(), frame).request;
        } catch (MalformedFrameException | HeapBudgetException e) {
            throw e;
        } catch (RuntimeException e) {
            // The readers throw arbitrary exceptions for invalid bytes, and none of them has more details.
            throw new MalformedFrameException("broken " + head.api() + " v" + head.version(), e);
        }
    }
}
