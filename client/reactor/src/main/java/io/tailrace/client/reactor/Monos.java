// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.reactor;

import io.smallrye.mutiny.Uni;
import reactor.core.publisher.Mono;

/** Adapts Mutiny's {@code Uni} to Reactor's {@code Mono}. */
final class Monos {

    private Monos() {}

    static <T> Mono<T> of(Uni<? extends T> work) {
        return Mono.create(sink -> {
            var running = work.subscribe().with(sink::success, sink::error);
            sink.onCancel(running::cancel);
        });
    }
}
