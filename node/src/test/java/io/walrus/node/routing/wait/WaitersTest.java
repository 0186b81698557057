package io.walrus.node.routing.wait;

import static io.walrus.node.task.PartTickers.tickerOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.node.routing.wait.Waiters.Event;
import io.walrus.node.routing.wait.Waiters.Waiter;
import io.walrus.node.task.ManualScheduler;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class WaitersTest {

    private final ManualScheduler scheduler = new ManualScheduler();
    private final Waiters waiters = new Waiters(scheduler);
    private final List<String> woken = new ArrayList<>();

    private Waiter add(String name) {
        return waiters.add(() -> woken.add(name));
    }

    @Test
    void signalWakesTheWaitersForThatEventOldestFirst() {
        add("both").on(Event.ENTRIES, "a").on(Event.ENTRIES, "b");
        add("second").on(Event.ENTRIES, "b");
        add("other partition").on(Event.ENTRIES, "a");
        add("other event").on(Event.LEADER, "b");

        waiters.signal(Event.ENTRIES, "b");

        assertThat(woken).containsExactly("both", "second");
    }

    @Test
    void waiterThatThrowsDoesNotCostTheOthersTheirSignal() {
        waiters.add(
                        () -> {
                            throw new IllegalStateException("expected by the test");
                        })
                .on(Event.ENTRIES, "a");
        add("second").on(Event.ENTRIES, "a");

        waiters.signal(Event.ENTRIES, "a");
        waiters.signalAll(Event.ENTRIES);

        assertThat(woken).containsExactly("second", "second");
    }

    @Test
    void changeOfAPartitionWakesItsWaitersForAnyEvent() {
        for (Event event : Event.values()) {
            add(event.name()).on(event, "a");
        }
        add("unchanged").on(Event.ENTRIES, "b");

        waiters.onChange(new ViewChange(ClusterMetadata.EMPTY, Optional.of(Set.of("a"))));

        assertThat(woken).containsExactly("ENTRIES", "LEADER", "RECOVERY", "WORK");
    }

    @Test
    void changeOfEverythingWakesAWaiterOnce() {
        add("both").on(Event.ENTRIES, "a").on(Event.ENTRIES, "b");

        waiters.onChange(ViewChange.whole(ClusterMetadata.EMPTY));

        assertThat(woken).containsExactly("both");
    }

    @Test
    void laterDeadlineReplacesTheEarlierOne() {
        add("late").at(1_000_000).at(5_000_001);

        scheduler.advance(5);
        assertThat(woken).isEmpty();
        scheduler.advance(1);
        assertThat(woken).containsExactly("late");
    }

    @Test
    void cancelledWaiterLeavesNothingBehind() {
        tickerOf(waiters).start(scheduler, 100);
        Waiter waiter = add("gone").on(Event.ENTRIES, "a").at(1).whenAbandoned(() -> true);
        waiter.retrySoon();

        assertThat(waiter.cancel()).isTrue();
        assertThat(waiter.cancel()).isFalse();
        waiter.on(Event.ENTRIES, "a");
        scheduler.advance(1_000);

        assertThat(woken).isEmpty();
        assertThat(waiters.isAwaited(Event.ENTRIES, "a")).isFalse();
        assertThat(scheduler.isIdle()).isTrue();
    }

    @Test
    void attemptThatFailsAgainIsRetriedOncePerSignal() {
        waiters.retry("a", this::failAgain);

        waiters.signal(Event.LEADER, "a");
        assertThat(woken).hasSize(1);
        tickerOf(waiters).tick();
        assertThat(woken).hasSize(2);
    }

    private void failAgain() {
        woken.add("attempt");
        waiters.retry("a", this::failAgain);
    }

    @Test
    void tickRetriesALimitedNumberOfWaitersInTurn() {
        tickerOf(waiters).start(scheduler, 100);
        for (int i = 0; i < Waiters.RETRIES_PER_TICK_MAX; i++) {
            waiters.retry("a", this::failAgain);
        }
        add("last").retrySoon();

        scheduler.advance(100);
        assertThat(woken).hasSize(Waiters.RETRIES_PER_TICK_MAX).doesNotContain("last");
        scheduler.advance(100);
        assertThat(woken).contains("last");
    }
}
