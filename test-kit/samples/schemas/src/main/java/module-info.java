// SPDX-License-Identifier: Apache-2.0
/** The libraries are automatic modules. Avro creates the generated classes by reflection. */
open module org.example.billing {
    requires io.smallrye.mutiny;
    requires io.tailrace.client;
    requires io.tailrace.schemas;
    requires io.tailrace.schemas.client;
    requires io.vertx.core;
    requires kafka.clients;
    requires org.apache.avro;
    requires static org.jspecify;
}
