// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.smallrye.mutiny.Uni;
import io.vertx.core.http.HttpClientOptions;
import java.net.URI;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.function.Supplier;

/**
 * The URLs, login and timeout of a {@link SchemaRegistryClient}. Immutable.
 *
 * <pre>{@code
 * RegistryOptions.of("https://a.example.com:8080,https://b.example.com:8080").withLogin("alice", "secret")
 * }</pre>
 */
public final class RegistryOptions {

    final List<String> urls;
    final Supplier<Uni<String>> authorization;
    final Duration timeout;
    final HttpClientOptions http;

    private RegistryOptions(
            List<String> urls, Supplier<Uni<String>> authorization, Duration timeout, HttpClientOptions http) {
        this.urls = urls;
        this.authorization = authorization;
        this.timeout = timeout;
        this.http = http;
    }

    /**
     * Returns options without a login.
     *
     * @param urls separated by commas; each may have a path, such as {@code /contexts/.team}
     * @throws IllegalArgumentException if a URL is malformed
     */
    public static RegistryOptions of(String urls) {
        List<String> checked =
                Arrays.stream(urls.split(",", -1)).map(RegistryOptions::checked).toList();
        return new RegistryOptions(
                checked, () -> Uni.createFrom().item(""), Duration.ofSeconds(30), new HttpClientOptions());
    }

    private static String checked(String url) {
        if (url.matches("[^/]*//[^/]*@.*")) {
            throw new IllegalArgumentException("a registry's URL must not contain a login; use withLogin");
        }
        if (!url.strip().matches("https?://[^/?#\\s]+[^?#\\s]*")) {
            throw new IllegalArgumentException(
                    "expected a registry's URL such as http://localhost:8080, found '" + url + "'");
        }
        return URI.create(url.strip().replaceAll("/+$", "")).toString();
    }

    /** Logs in with HTTP Basic. */
    public RegistryOptions withLogin(String user, String password) {
        String header = "Basic " + Base64.getEncoder().encodeToString((user + ":" + password).getBytes(UTF_8));
        return new RegistryOptions(urls, () -> Uni.createFrom().item(header), timeout, http);
    }

    /**
     * Logs in with bearer tokens.
     *
     * @param tokens called for each request, possibly on an event loop
     */
    public RegistryOptions withTokens(Supplier<Uni<String>> tokens) {
        return new RegistryOptions(urls, () -> tokens.get().map(token -> "Bearer " + token), timeout, http);
    }

    /** Sets how long a request may take, with all its retries. The default is 30 seconds. */
    public RegistryOptions withTimeout(Duration limit) {
        if (limit.toMillis() < 1) {
            throw new IllegalArgumentException("the timeout must be at least one millisecond: " + limit);
        }
        return new RegistryOptions(urls, authorization, limit, http);
    }

    /** Sets trusted certificates, a client certificate or a proxy. */
    public RegistryOptions withHttp(HttpClientOptions options) {
        return new RegistryOptions(urls, authorization, timeout, new HttpClientOptions(options));
    }

    /** Returns the URLs, but not the login. */
    @Override
    public String toString() {
        return "RegistryOptions" + urls;
    }
}
