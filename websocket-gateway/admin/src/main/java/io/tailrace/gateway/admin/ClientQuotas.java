// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.admin;

import io.tailrace.gateway.kafka.AdminException;
import io.tailrace.gateway.kafka.KafkaApis;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.EntityData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.EntryData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.OpData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;

/** The admin routes for quotas, by user, client id or address. */
final class ClientQuotas {

    private final KafkaApis apis;

    ClientQuotas(KafkaApis apis) {
        this.apis = apis;
    }

    /** Lists quotas. An entity's name is null for the default of its type. */
    Future<JsonObject> list(AdminCall ask) {
        Page page = Page.of(ask);
        Predicate<String> search = ask.search();
        return apis.ask(ask.visitor(), 1, new DescribeClientQuotasRequestData(), DescribeClientQuotasResponseData.class)
                .map(response -> {
                    AdminException.check(response.errorCode(), response.errorMessage());
                    List<DescribeClientQuotasResponseData.EntryData> entries =
                            response.entries() == null ? List.of() : response.entries();
                    return page.json(
                            entries.stream()
                                    .map(ClientQuotas::json)
                                    .filter(entry -> search.test(
                                            entry.getJsonArray("entity").encode()))
                                    .toList(),
                            entry -> entry);
                });
    }

    private static JsonObject json(DescribeClientQuotasResponseData.EntryData entry) {
        JsonArray entity = new JsonArray();
        entry.entity()
                .forEach(part -> entity.add(
                        new JsonObject().put("type", part.entityType()).put("name", part.entityName())));
        JsonObject values = new JsonObject();
        entry.values().forEach(value -> values.put(value.key(), value.value()));
        return new JsonObject().put("entity", entity).put("values", values);
    }

    /** Sets the quotas in {@code values}; null removes one. */
    Future<JsonObject> alter(AdminCall ask) {
        EntryData entry = new EntryData();
        for (Object part : ask.required("entity", JsonArray.class)) {
            if (!(part instanceof JsonObject named) || !(named.getValue("type") instanceof String type)) {
                throw AdminException.invalid("entity must be a list of {\"type\", \"name\"}");
            }
            Object name = named.getValue("name");
            entry.entity()
                    .add(new EntityData().setEntityType(type).setEntityName(name == null ? null : name.toString()));
        }
        for (Map.Entry<String, Object> value : ask.required("values", JsonObject.class)) {
            OpData change = new OpData().setKey(value.getKey()).setRemove(value.getValue() == null);
            entry.ops()
                    .add(value.getValue() == null ? change : change.setValue(number(value.getKey(), value.getValue())));
        }
        AlterClientQuotasRequestData request = new AlterClientQuotasRequestData().setEntries(List.of(entry));
        return apis.ask(ask.visitor(), 1, request, AlterClientQuotasResponseData.class)
                .map(response -> {
                    var result = response.entries().get(0);
                    AdminException.check(result.errorCode(), result.errorMessage());
                    return new JsonObject();
                });
    }

    /** Parses a quota value, which is a JSON number or a text with a unit, such as {@code 10MB}. */
    private static double number(String name, Object value) {
        try {
            return value instanceof Number number
                    ? number.doubleValue()
                    : Double.parseDouble(SettingAmount.plain(name, String.valueOf(value)));
        } catch (NumberFormatException wrong) {
            throw AdminException.invalid(name + " must be a number or null");
        }
    }
}
