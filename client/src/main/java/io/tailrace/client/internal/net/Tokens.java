// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.internal.runtime.VertxInternals;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.function.Supplier;

/** Supplies an OAUTHBEARER token, or a password, for each new connection. */
public interface Tokens {

    /** Returns a token. The call and its result run on the client's context. */
    Future<String> next(VertxInternals vertx, Context own);

    static Tokens from(Supplier<Uni<String>> supplier) {
        return (vertx, own) -> {
            Promise<String> token = Promise.promise();
            Uni.createFrom()
                    .deferred(supplier::get)
                    .subscribe()
                    .with(
                            given -> own.runOnContext(back -> token.complete(given)),
                            failure -> own.runOnContext(back -> token.fail(failure)));
            return token.future();
        };
    }
}
