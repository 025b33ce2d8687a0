// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conversation;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Holds several conversations at a time with one broker. */
final class Talkers implements AutoCloseable {

    /** So many conversations at once fit into memory with their answers. */
    static final int PORTION = 100;

    private static final int AT_A_TIME = 6;

    private final int port;
    private final ExecutorService threads = Executors.newFixedThreadPool(AT_A_TIME);

    Talkers(int port) {
        this.port = port;
    }

    /** The answers to each conversation, in the order of the conversations; they come as they are needed. */
    List<Future<List<Map<String, Object>>>> speak(List<Conversation> conversations) {
        List<Future<List<Map<String, Object>>>> answers = new ArrayList<>();
        conversations.forEach(each -> answers.add(threads.submit(() -> Peer.speak(port, each))));
        return answers;
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
