// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.tests;

import org.apache.avro.Schema;
import org.apache.avro.specific.SpecificRecordBase;

/** A class as Avro's compiler generates it. Its schema has one field more than {@link #FIRST_VERSION}. */
public final class AvroOrder extends SpecificRecordBase {

    static final String FIRST_VERSION = schema("");

    public static final Schema SCHEMA$ =
            new Schema.Parser().parse(schema(",{'name':'count','type':'int','default':1}"));

    private Object item = "";
    private Object count = 0;

    public AvroOrder() {}

    AvroOrder(String item, int count) {
        this.item = item;
        this.count = count;
    }

    private static String schema(String moreFields) {
        return "{'type':'record','name':'%s','fields':[{'name':'item','type':'string'}%s]}"
                .formatted(AvroOrder.class.getName(), moreFields)
                .replace('\'', '"');
    }

    @Override
    public Schema getSchema() {
        return SCHEMA$;
    }

    @Override
    public Object get(int field) {
        return field == 0 ? item : count;
    }

    @Override
    public void put(int field, Object value) {
        if (field == 0) {
            item = value;
        } else {
            count = value;
        }
    }

    String summary() {
        return count + " " + item;
    }
}
