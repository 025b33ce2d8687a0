// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.spring;

import io.tailrace.client.TailraceClient;
import java.time.Duration;
import org.springframework.beans.factory.config.DestructionAwareBeanPostProcessor;

/**
 * Closes each client bean gracefully. Spring destroys a bean after those that use it and before its Vert.x, so their
 * last records are still written. Spring alone would call {@link TailraceClient#close()}, which does not wait.
 */
final class ClientCloser implements DestructionAwareBeanPostProcessor {

    /** Added to each wait for a client, which never responds if the application has closed its Vert.x. */
    static final Duration MARGIN = Duration.ofSeconds(10);

    /** For records in flight. The work of groups has finished earlier, in {@link ProcessingLifecycle}. */
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    @Override
    public boolean requiresDestruction(Object bean) {
        return bean instanceof TailraceClient;
    }

    @Override
    public void postProcessBeforeDestruction(Object bean, String name) {
        if (bean instanceof TailraceClient client) {
            client.close(TIMEOUT).await().atMost(TIMEOUT.plus(MARGIN));
        }
    }
}
