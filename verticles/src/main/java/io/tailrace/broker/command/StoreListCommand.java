// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.config.ConfigException;
import io.tailrace.broker.config.RemoteStorageKeys;
import io.tailrace.broker.store.Deadlines;
import io.tailrace.broker.store.ObjectStore;
import io.tailrace.broker.tiered.StoreCatalog;
import io.tailrace.broker.tiered.TieringSettings;
import io.tailrace.client.cli.StoreVerbs;
import io.tailrace.client.cli.words.Option;
import io.tailrace.client.cli.words.TypedCommand;
import io.tailrace.client.cli.words.Verb;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** {@code tailrace tiering list} without a running cluster. It takes a node's configuration, as {@code start} does. */
final class StoreListCommand {

    private StoreListCommand() {}

    static Verb verb() {
        Verb online = StoreVerbs.list();
        List<Option> options = new ArrayList<>(online.options());
        options.add(Option.flag("-j --json", "print JSON"));
        return new Verb(online.name(), online.takes(), online.about(), options, StoreListCommand::run);
    }

    private static int run(TypedCommand call) {
        BrokerConfig config = ConfigOptions.of(call).load(call.environment());
        TieringSettings settings = RemoteStorageKeys.of(config)
                .orElseThrow(() -> new ConfigException(List.of("set remote.storage.to to the store")));
        Vertx vertx = Vertx.vertx();
        try (ObjectStore store = settings.address().open(vertx, settings.timeoutMs(), settings.spool())) {
            return StoreVerbs.print(
                    call, new StoreCatalog(store, settings).list(StoreVerbs.query(call), Optional.empty()));
        } catch (IOException failed) {
            throw new RefusedException(Deadlines.reason(failed));
        } finally {
            call.out().flush();
            vertx.close().await();
        }
    }
}
