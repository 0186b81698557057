package io.walrus.node.operation.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.TopicRecord;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Records with a not-before time. */
@Tag("slow")
final class DelayedRecordsTest {

    private static final long HOUR = TimeUnit.HOURS.toMillis(1);

    private final OneGroup group = new OneGroup();

    @Test
    void delayedRecordLetsLaterEntriesPassAndArrivesAtItsTime() {
        group.set(1);
        group.put(delayed(null, 500), delayed(null, 300), TopicRecord.of("k", "now"));

        assertThat(finish()).containsExactly(2L);
        assertThat(group.report("delayed")).isEqualTo(2);
        assertThat(group.report("waiting")).isEqualTo(2);
        assertThat(group.report("offset")).isZero();
        group.pass(299);
        assertThat(finish()).isEmpty();
        group.pass(1);
        assertThat(group.report("delayed")).isOne();
        assertThat(group.take(9)).containsExactly(new Receipt(1, 1, 1));
        group.pass(200);
        assertThat(group.take(9)).containsExactly(new Receipt(1, 0, 1));
        assertThat(group.report("dead_letters")).isZero();
    }

    @Test
    void recordWhoseTimeHasPassedIsDeliveredAtOnce() {
        group.set(0);
        group.put(delayed(null, 100));
        group.pass(100);

        assertThat(finish()).containsExactly(0L);
    }

    @Test
    void delayedRecordHoldsUpOnlyItsKey() {
        group.ask(new GroupCommand.SetByKey(OneGroup.settings(0)));
        group.put(delayed("a", 500), TopicRecord.of("a", "next"), TopicRecord.of("b", "other"));

        assertThat(finish()).containsExactly(2L);
        group.pass(500);
        assertThat(finish()).containsExactly(0L);
        assertThat(finish()).containsExactly(1L);
    }

    @Test
    void blockedRecordStillWaitsForItsTimeWhenItsKeyBecomesFree() {
        group.ask(new GroupCommand.SetByKey(OneGroup.settings(0)));
        group.put(TopicRecord.of("a", "first"), delayed("a", 500), TopicRecord.of("a", "last"));
        assertThat(finish()).containsExactly(0L);
        group.failOver(1);

        assertThat(finish()).isEmpty();
        assertThat(group.report("delayed")).isOne();
        group.pass(500);
        assertThat(group.take(9)).containsExactly(new Receipt(1, 1, 1));
    }

    @Test
    void failoversNeitherShortenNorProlongALongDelay() {
        group.set(0);
        group.put(delayed(null, 100 * HOUR));
        assertThat(finish()).isEmpty();

        // The first coordinator reads the change, and the second one reads its snapshot.
        for (int i = 0; i < 2; i++) {
            group.failOver(1);
            group.scheduler.advance(20 * HOUR);
            assertThat(group.report("delayed")).isOne();
        }
        group.scheduler.advance(60 * HOUR - 1);
        assertThat(group.report("delayed")).isOne();
        assertThat(finish()).isEmpty();
        group.scheduler.advance(1);
        assertThat(finish()).containsExactly(0L);
    }

    @Test
    void coordinatorWithASlowerClockDoesNotDeliverEarly() {
        group.set(0);
        group.put(delayed(null, 100));
        assertThat(finish()).isEmpty();
        group.pass(200);
        group.put("plain");
        group.failOver(1);
        assertThat(group.report("delayed")).isZero();

        group.wallOffsetMillis = -150;
        group.failOver(1);

        assertThat(finish()).containsExactly(1L);
        group.pass(50);
        assertThat(finish()).containsExactly(0L);
    }

    @Test
    void latestPossibleTimeSurvivesAFailover() {
        group.set(0);
        group.put(TopicRecord.of("k", "never").withNotBefore(Instant.ofEpochMilli(Long.MAX_VALUE)));
        assertThat(finish()).isEmpty();
        group.failOver(1);
        assertThat(finish()).isEmpty();
        group.failOver(1);

        assertThat(group.report("delayed")).isOne();
    }

    @Test
    void groupThatOnlyWaitsForADelayWritesNothing() {
        group.set(0);
        group.put(delayed(null, HOUR));
        assertThat(finish()).isEmpty();
        group.failOver(1);
        assertThat(finish()).isEmpty();
        int records = group.segment(group.own(), 2).size();

        group.pass(5_000);

        assertThat(group.segment(group.own(), 2)).hasSize(records);
    }

    @Test
    void ageOfTheOldestEntryIgnoresDelayedOnes() {
        group.set(0);
        group.put(delayed(null, 500));
        assertThat(finish()).isEmpty();
        group.report("oldest_millis");

        assertThat(group.timedOffset).isOne();
    }

    @Test
    void searchPastManyDelayedRecordsStoresFewChanges() {
        group.set(0);
        for (int i = 0; i < 10_000; i++) {
            group.put(delayed(null, HOUR + i));
        }
        group.put("now");

        assertThat(group.take(1)).containsExactly(new Receipt(1, 10_000, 1));
        assertThat(group.segment(group.own(), 1)).hasSizeLessThan(20);
    }

    @Test
    void atTheMemoryLimitLaterEntriesWaitUntilDelayedOnesAreDone() {
        group.set(0);
        int count = OneGroup.STATE_BYTES_MAX / 72 + 2 * EntrySource.ENTRIES_MAX;
        group.put(count, delayed(null, HOUR));
        group.put("now");

        assertThat(finish()).isEmpty();
        assertThat(group.report("delayed")).isBetween(100_000L, count - 1L);
        group.scheduler.advance(HOUR);
        long finished = 0;
        for (List<Long> some = finish(); !some.isEmpty(); some = finish()) {
            finished += some.size();
        }
        assertThat(finished).isEqualTo(count + 1);
    }

    private TopicRecord delayed(@Nullable String key, long millis) {
        return TopicRecord.of(key, "later")
                .withNotBefore(Instant.ofEpochMilli(group.scheduler.currentTimeMillis() + millis));
    }

    /** Takes and acknowledges what is available, and returns its offsets. */
    private List<Long> finish() {
        List<Receipt> taken = group.take(EntrySource.ENTRIES_MAX);
        if (!taken.isEmpty()) {
            group.acknowledge(taken);
        }
        return taken.stream().map(Receipt::offset).toList();
    }
}
