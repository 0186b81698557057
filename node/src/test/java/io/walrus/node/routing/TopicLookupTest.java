package io.walrus.node.routing;

import static org.awaitility.Awaitility.await;

import io.walrus.node.segment.FakeMetadata;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class TopicLookupTest {

    private final TopicLookup lookup = new TopicLookup(new FakeMetadata());
    private final CompletableFuture<Void> bothAsked = new CompletableFuture<>();
    private final AtomicInteger answers = new AtomicInteger();

    @Test
    void callbacksThatAskForEachOthersTopicDoNotDeadlock() {
        Thread first = askInTurn("orders", "payments");
        await().until(() -> first.getState() == Thread.State.WAITING);
        Thread second = askInTurn("payments", "orders");
        await().until(() -> second.getState() != Thread.State.RUNNABLE);

        bothAsked.complete(null);

        await().atMost(Duration.ofSeconds(20)).until(() -> answers.get() == 2);
    }

    private Thread askInTurn(String topic, String next) {
        var thread = new Thread(() -> lookup.ask(topic, answer -> askNext(next)));
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    private void askNext(String topic) {
        bothAsked.join();
        lookup.ask(topic, answer -> answers.incrementAndGet());
    }
}
