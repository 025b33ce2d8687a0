// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * A Kafka request from inside the node, such as from the gateway's admin pages, sent to {@link Addresses#api}. The
 * reply is the response that a client with this principal would get. So each operation has one implementation and is
 * authorized in one place.
 *
 * @param host the caller's address, for the authorizer
 * @param clientId empty for none
 * @param version the API version; the request must not set fields that this version lacks
 * @param request must not be changed after it is sent
 */
public record ApiCall(KafkaPrincipal principal, String host, String clientId, short version, ApiMessage request) {}
