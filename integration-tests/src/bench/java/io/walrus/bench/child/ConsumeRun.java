package io.walrus.bench.child;

import io.walrus.bench.engine.Durability;
import io.walrus.bench.engine.Engines;
import io.walrus.bench.engine.Ledger;
import io.walrus.bench.engine.LogEngine;
import io.walrus.bench.engine.TopicConsumer;

/**
 * Fills the topics, consumes them again and again with a thread each, then reopens and checks that
 * every cursor stands where it should.
 */
final class ConsumeRun {
    /**
     * Enough for seconds of work, and for the JVM to optimize a call that takes a hundred entries.
     */
    private static final long ENTRIES_MAX = 60_000_000;

    private final Task task;
    private final Filler filler;
    private final Ledger ledger;
    private final Meter meter;
    private final long[] taken;

    ConsumeRun(Task task) {
        this.task = task;
        this.filler = new Filler(task);
        this.ledger = filler.ledger();
        this.meter = new Meter(task.topics());
        this.taken = new long[task.topics()];
    }

    Findings run() throws Exception {
        Findings findings = new Findings();
        try (LogEngine engine = Engines.open(task.engine(), task.setup().with(Durability.NONE))) {
            filler.fill(engine);
        }
        try (LogEngine engine = Engines.open(task.engine(), task.setup())) {
            for (int i = 0; i < task.topics(); i++) {
                int topic = i;
                TopicConsumer consumer = engine.consumer(topic);
                meter.start("consume-" + topic, () -> consume(engine, topic, consumer));
            }
            // The limit paces the warm-up, or ten consumers would leave the compiler no processor.
            meter.measure(task, ENTRIES_MAX).into(findings);
        }
        try (LogEngine engine = Engines.open(task.engine(), task.setup())) {
            for (int topic = 0; topic < task.topics(); topic++) {
                checkCursor(topic, engine.consumer(topic));
            }
        }
        return findings;
    }

    private void consume(LogEngine engine, int topic, TopicConsumer consumer) throws Exception {
        long[] count = {0};
        long total = 0;
        while (!meter.stopped()) {
            int got =
                    consumer.take(
                            payload -> {
                                if (!ledger.matches(topic, count[0], payload)) {
                                    throw new IllegalStateException(
                                            "topic "
                                                    + topic
                                                    + " gave another entry than "
                                                    + count[0]);
                                }
                                count[0]++;
                            });
            if (got == 0) {
                engine.rewind(topic);
                count[0] = 0;
            }
            total += got;
            meter.count(topic, total);
        }
        taken[topic] = count[0];
    }

    /** After a restart the next entry is the one after the last that was handed out. */
    private void checkCursor(int topic, TopicConsumer consumer) throws Exception {
        boolean[] first = {true};
        int got =
                consumer.take(
                        payload -> {
                            if (first[0] && !ledger.matches(topic, taken[topic], payload)) {
                                throw new IllegalStateException(
                                        "topic "
                                                + topic
                                                + " resumed at another entry than "
                                                + taken[topic]
                                                + " after reopening");
                            }
                            first[0] = false;
                        });
        if (got == 0 && taken[topic] < ledger.count(topic)) {
            throw new IllegalStateException(
                    "topic " + topic + " says it is empty at " + taken[topic]);
        }
    }
}
