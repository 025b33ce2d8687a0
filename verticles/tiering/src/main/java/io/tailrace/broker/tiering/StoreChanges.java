// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.vertx.core.Future;
import io.vertx.core.Vertx;

/** Runs the long changes that an operator orders: a new secret, and the recall of topics. Use it from one Vert.x context. */
final class StoreChanges {
    /** One thread rewrites objects, and one downloads them. */
    static final int THREADS = 2;

    private final SecretRotation rotation;
    private final Recalls recalls;
    private final RecallCompletion completion;

    StoreChanges(Vertx vertx, TieringSettings settings, TieringDependencies dependencies, StoreThreads threads) {
        StorePeers peers = new StorePeers(vertx, dependencies, this::serve);
        this.rotation = new SecretRotation(vertx, settings, dependencies, threads, peers);
        this.recalls = new Recalls(settings, dependencies, threads);
        this.completion = new RecallCompletion(dependencies, peers);
    }

    private Future<Boolean> serve(StorePeers.Call call) {
        return switch (call) {
            case StorePeers.CanChangeKey it -> rotation.canChange(it);
            case StorePeers.IsRecalled it -> recalls.isComplete(it.topicId());
        };
    }

    void tick() {
        rotation.tick();
        recalls.tick();
        completion.tick();
    }

    void stop() {
        rotation.stop();
    }

    /** Any thread may call this. */
    Progress progress() {
        return rotation.progress().plus(recalls.progress()).plus(completion.progress());
    }
}
