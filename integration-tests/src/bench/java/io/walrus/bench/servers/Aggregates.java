package io.walrus.bench.servers;

import io.vertx.core.Future;
import io.walrus.bench.BenchCluster;
import io.walrus.client.BlockingTopic;
import io.walrus.client.KeyHistory;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/**
 * A topic in which each key has ten JSON events of about 100 bytes. They are spread evenly over the
 * topic, which is the worst case, since no two share a block. A load that lacks an event fails.
 */
record Aggregates(BlockingTopic<String, String> topic, int keys) {
    static final int EVENTS = 10;

    private static final int THREADS = 32;
    private static final int BATCH = 100;
    private static final int BATCHES_IN_FLIGHT = 50;

    interface OnKey {
        void run(String key) throws Exception;
    }

    int records() {
        return EVENTS * keys;
    }

    void fill() {
        Queue<Future<?>> inFlight = new ArrayDeque<>();
        for (int first = 0; first < records(); first += BATCH) {
            inFlight.add(
                    topic.async()
                            .appendAll(
                                    IntStream.range(first, first + BATCH)
                                            .mapToObj(
                                                    at ->
                                                            topic.record(
                                                                    key(at % keys),
                                                                    event(at / keys)))
                                            .toList()));
            if (inFlight.size() == BATCHES_IN_FLIGHT) {
                inFlight.remove().await();
            }
        }
        Future.all(List.copyOf(inFlight)).await();
    }

    /** Each offset before {@code from} may cost a key one event. */
    void load(String key, int from) {
        checked(from + topic.readKey(key, from).entries().size());
    }

    void decide(String key) {
        topic.decide(key, history -> List.of(event(checked(history.size()))));
    }

    /** The first event may have been trimmed. */
    void decideOnTheRest(String key) {
        topic.decide(
                key,
                0,
                KeyHistory.REMAINING,
                (count, event) -> count + 1,
                count -> List.of(topic.record(key, event(checked(count + 1)))));
    }

    String randomKey() {
        return key(ThreadLocalRandom.current().nextInt(keys));
    }

    /** Works on random keys with 32 threads, and returns how often. */
    long repeat(OnKey work, int seconds) throws Exception {
        long startNanos = System.nanoTime();
        Callable<Long> loop =
                () -> {
                    long done = 0;
                    while (!BenchCluster.hasPassed(Duration.ofSeconds(seconds), startNanos)) {
                        work.run(randomKey());
                        done++;
                    }
                    return done;
                };
        return CommandRuns.sumInParallel(Collections.nCopies(THREADS, loop));
    }

    static int checked(int events) {
        if (events < EVENTS) {
            throw new IllegalStateException(
                    "expected at least %s events, got %s".formatted(EVENTS, events));
        }
        return events;
    }

    static String key(int number) {
        return "account-" + number;
    }

    static String event(int version) {
        var random = ThreadLocalRandom.current();
        return "{\"type\":\"MoneyDeposited\",\"version\":"
                + version
                + ",\"cents\":"
                + random.nextInt(100_000)
                + ",\"currency\":\"EUR\",\"reference\":\""
                + Long.toHexString(random.nextLong())
                + "\"}";
    }
}
