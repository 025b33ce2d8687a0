// SPDX-License-Identifier: Apache-2.0
package org.example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tailrace.testing.InMemoryBroker;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.web.reactive.server.WebTestClient;

@SpringBootTest(webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT)
class WebFluxGreeterTest {

    private static final InMemoryBroker BROKER = InMemoryBroker.start();

    @DynamicPropertySource
    static void brokers(DynamicPropertyRegistry registry) {
        registry.add("brokers", BROKER::address);
    }

    @AfterAll
    static void close() {
        BROKER.close();
    }

    @Test
    void namesBecomeGreetings(@LocalServerPort int port) {
        WebTestClient web = WebTestClient.bindToServer()
                .baseUrl("http://localhost:" + port)
                .responseTimeout(Duration.ofSeconds(60))
                .build();
        web.post().uri("/names/Dave").exchange().expectStatus().isOk();
        assertEquals("Dave", BROKER.awaitRecords("names", 1).get(0).value());
        String greeting = web.get()
                .uri("/greetings")
                .exchange()
                .returnResult(String.class)
                .getResponseBody()
                .blockFirst(Duration.ofSeconds(30));
        assertEquals("hello Dave", greeting);
        BROKER.awaitProcessed("greeters", "names");
    }
}
