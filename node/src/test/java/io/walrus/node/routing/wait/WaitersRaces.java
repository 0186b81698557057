package io.walrus.node.routing.wait;

import static io.walrus.node.task.PartTickers.tickerOf;

import io.walrus.node.task.ManualScheduler;
import io.walrus.node.task.Race;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/** The races of {@link Waiters} that {@code RacesTest} checks. */
public final class WaitersRaces {

    private static final String TOPIC = "events";

    private WaitersRaces() {}

    static final class WaitWhileSignalled extends Race {
        private final Waiters waiters = new Waiters(new ManualScheduler());
        private final AtomicBoolean hasEntries = new AtomicBoolean();
        private final List<CompletionStage<Void>> waits = new ArrayList<>();

        @Override
        protected void first() {
            waits.add(waiters.until(Waiters.Event.ENTRIES, List.of(TOPIC), hasEntries::get, 1_000));
        }

        @Override
        protected void second() {
            hasEntries.set(true);
            waiters.signal(Waiters.Event.ENTRIES, TOPIC);
        }

        @Override
        protected void verify() {
            expect(waits.get(0).toCompletableFuture().isDone(), "the wait ends");
            expect(!waiters.isAwaited(Waiters.Event.ENTRIES, TOPIC), "no registration is left");
        }
    }

    static final class WaitWhileLastWaiterLeaves extends Race {
        private final Waiters waiters = new Waiters(new ManualScheduler());
        private final AtomicInteger wakes = new AtomicInteger();
        private final Waiters.Waiter leaving =
                waiters.add(() -> {}).on(Waiters.Event.ENTRIES, TOPIC);
        private final Waiters.Waiter arriving = waiters.add(wakes::incrementAndGet);

        @Override
        protected void first() {
            leaving.cancel();
        }

        @Override
        protected void second() {
            arriving.on(Waiters.Event.ENTRIES, TOPIC);
        }

        @Override
        protected void verify() {
            waiters.signal(Waiters.Event.ENTRIES, TOPIC);
            expect(wakes.get() == 1, "the new waiter gets the next signal");
        }
    }

    static final class RetryWokenTwice extends Race {
        private final Waiters waiters = new Waiters(new ManualScheduler());
        private final AtomicInteger attempts = new AtomicInteger();

        @Override
        protected void first() {
            waiters.retry(TOPIC, attempts::incrementAndGet);
            tickerOf(waiters).tick();
        }

        @Override
        protected void second() {
            waiters.signal(Waiters.Event.LEADER, TOPIC);
        }

        @Override
        protected void verify() {
            expect(attempts.get() == 1, "the attempt runs once");
            expect(!waiters.isAwaited(Waiters.Event.RECOVERY, TOPIC), "no registration is left");
        }
    }
}
