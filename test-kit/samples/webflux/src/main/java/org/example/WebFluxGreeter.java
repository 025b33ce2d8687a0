// SPDX-License-Identifier: Apache-2.0
package org.example;

import io.tailrace.client.reactor.KafkaReceiver;
import io.tailrace.client.reactor.KafkaSender;
import io.tailrace.client.reactor.ReceiverOptions;
import io.tailrace.client.reactor.SenderOptions;
import io.tailrace.client.reactor.SenderRecord;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The receiver and the sender of client/reactor/README.md behind a web page. */
@SpringBootApplication
@RestController
public class WebFluxGreeter {

    private final KafkaReceiver<String, String> receiver;
    private final KafkaSender<String, String> sender;

    public WebFluxGreeter(@Value("${brokers}") String brokers) {
        Map<String, Object> properties = Map.of(
                "bootstrap.servers", brokers, "group.id", "greeters", "auto.offset.reset", "earliest");
        receiver = KafkaReceiver.create(
                ReceiverOptions.<String, String>create(properties).subscription(List.of("names")));
        sender = KafkaSender.create(SenderOptions.create(properties));
    }

    public static void main(String[] args) {
        SpringApplication.run(WebFluxGreeter.class, args);
    }

    @GetMapping(path = "/greetings", produces = MediaType.TEXT_EVENT_STREAM_VALUE)
    Flux<String> greetings() {
        return receiver.receive()
                .doOnNext(name -> name.receiverOffset().acknowledge())
                .map(name -> "hello " + name.value());
    }

    @PostMapping("/names/{name}")
    Mono<Void> add(@PathVariable String name) {
        return sender.send(Mono.just(SenderRecord.create(new ProducerRecord<>("names", name), null)))
                .then();
    }
}
