// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

/** The languages of schemas, named as in the registry's API. */
public enum SchemaType {
    AVRO,
    JSON,
    PROTOBUF
}
