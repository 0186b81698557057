package io.walrus.node.operation.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Only the entry that makes its consumers fail becomes a dead letter. */
final class SuspectsTest {

    private static final long BAD = 3;

    private final OneGroup group = new OneGroup();
    private final Set<Long> done = new HashSet<>();

    /** What becomes of the entries that a failing consumer holds. */
    enum Failure {
        CRASH,
        CLOSE,
        CLOSE_BEFORE_A_FAILOVER
    }

    static Stream<Arguments> failuresAndLimits() {
        return Stream.of(Failure.values())
                .flatMap(failure -> Stream.of(2, 3, 5, 10).map(limit -> arguments(failure, limit)));
    }

    @ParameterizedTest
    @MethodSource("failuresAndLimits")
    void consumerThatTakesAllItCanLosesOnlyTheBadEntry(Failure failure, int limit) {
        group.set(limit);
        group.put(500, "job");

        int failures = 0;
        for (List<Receipt> held = takeAll(); !held.isEmpty(); held = takeAll()) {
            if (held.stream().anyMatch(receipt -> receipt.offset() == BAD)) {
                failures++;
                fail(failure, held);
            } else {
                finish(held);
            }
        }

        assertThat(done).hasSize(499).doesNotContain(BAD);
        assertThat(failures).isEqualTo(limit);
        assertThat(group.report("dead_letters")).isOne();
    }

    @Test
    void fewerSuspectsAreInFlightAsTheyApproachTheLimit() {
        group.set(5);
        group.put(500, "job");

        var sizes = new ArrayList<Integer>();
        for (List<Receipt> held = takeAll();
                held.stream().allMatch(one -> one.deliveries() < 3);
                held = takeAll()) {
            sizes.add(held.size());
            group.expire();
        }

        assertThat(sizes).containsExactly(500, 500);
        assertThat(group.report("taken")).isEqualTo(64);
        assertThat(group.report("overdue")).isEqualTo(436);
    }

    @Test
    void newEntriesPassTheWaitingSuspects() {
        Receipt suspect = firstOfThreeSuspects();
        group.put(2, "new");

        assertThat(group.take(10)).extracting(Receipt::offset).containsExactly(3L, 4L);
        finish(List.of(suspect));
        assertThat(group.take(10)).extracting(Receipt::offset).containsExactly(1L);
    }

    @Test
    void suspectThatIsHeldForLongDelaysTheOthersOnlyForOneHold() {
        Receipt suspect = firstOfThreeSuspects();
        assertThat(group.take(10)).isEmpty();

        group.ask(new GroupCommand.Extend("t", "g", 600_000, List.of(suspect)));
        group.expire();

        assertThat(group.take(10)).extracting(Receipt::offset).containsExactly(1L);
    }

    @Test
    void entriesThatFailedOneByOneAreNotSuspects() {
        group.set(2);
        group.put(100, "job");

        group.take(100).forEach(one -> group.giveBack(List.of(one.because("no database")), 0));

        assertThat(group.take(100)).hasSize(100);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void entriesThatWereGivenBackWithoutAReasonAreNotSuspects(boolean failsOver) {
        group.set(2);
        group.put(100, "job");
        group.giveBack(group.take(100), 0);
        if (failsOver) {
            group.failOver(1);
        }

        assertThat(group.take(100)).hasSize(100);
    }

    @Test
    void entriesOfAGroupWithoutALimitAreNotSuspects() {
        group.set(0);
        group.put(100, "job");

        for (int round = 0; round < 5; round++) {
            assertThat(group.take(100)).hasSize(100);
            group.expire();
        }
    }

    /** A publisher lets the oldest entry expire, and gives back the others as unhandled. */
    @Test
    void entryThatIsBlamedForItsNeighbourGetsItsLastDeliveryAlone() {
        group.set(3);
        group.put(2, "job");

        for (int round = 0; round < 2; round++) {
            Receipt bad =
                    takeAll().stream().filter(one -> one.offset() == 1).findAny().orElseThrow();
            group.giveBack(List.of(bad.because(GroupCommand.GiveBack.UNHANDLED)), 0);
            group.expire();
        }

        assertThat(takeAll()).hasSize(1);
    }

    @Test
    void successesWidenTheWindow() {
        makeSuspects(3, 200);

        assertThat(roundsUntilDone()).containsExactly(8, 16, 32, 64, 80);
    }

    @Test
    void successesDoNotWidenTheLastDeliveries() {
        makeSuspects(2, 20);

        assertThat(roundsUntilDone()).hasSize(20);
    }

    @ParameterizedTest
    @EnumSource(names = {"CRASH", "CLOSE"})
    void anotherFailureNarrowsTheWindowAgain(Failure failure) {
        makeSuspects(4, 400);
        finish(takeAll());
        List<Receipt> widened = takeAll();
        assertThat(widened).hasSize(128);

        fail(failure, widened);

        assertThat(takeAll().size()).isIn(8, 64);
    }

    @Test
    void successesOfAnEarlierIncidentDoNotCount() {
        makeSuspects(3, 200);
        roundsUntilDone();
        group.pass(3_600_000);

        makeSuspects(3, 200);

        assertThat(takeAll()).hasSize(8);
    }

    @Test
    void lateAcknowledgementOfTheNextSuspectDoesNotStopTheOthers() {
        group.set(2);
        group.put(3, "job");
        List<Receipt> expired = group.take(3);
        group.expire();
        finish(takeAll());

        finish(List.of(expired.get(1)));

        assertThat(group.take(10)).extracting(Receipt::offset).containsExactly(2L);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void newCoordinatorKnowsOfTheLastDeliveryInFlight(int failovers) {
        Receipt suspect = firstOfThreeSuspects();
        for (int i = 0; i < failovers; i++) {
            group.failOver(1);
            assertThat(group.report("last_deliveries")).isOne();
        }

        assertThat(group.take(10)).isEmpty();
        finish(List.of(suspect));
        assertThat(group.take(10)).hasSize(1);
    }

    @Test
    void consumerThatHoldsNothingGetsALastDeliveryFromAnyPartitionAtOnce() {
        List<String> partitions = twoSuspectsInEachOf(12);

        for (int round = 0; round < 2; round++) {
            for (String partition : partitions) {
                List<Receipt> taken = takeFrom(partition);
                assertThat(taken).as(partition).hasSize(1);
                group.ask(new GroupCommand.Acknowledge(partition, "g", taken));
            }
        }
    }

    @Test
    void lastDeliveryWaitsForThatOfAnotherPartitionWhileNewEntriesPass() {
        String second = twoSuspectsInEachOf(2).get(1);
        List<Receipt> first = takeFrom("t");
        group.segment(group.topic(second), 1).add(Buffer.buffer("new"));

        assertThat(takeFrom(second)).extracting(Receipt::offset).containsExactly(2L);
        assertThat(takeFrom(second)).isEmpty();
        finish(first);
        assertThat(takeFrom(second)).extracting(Receipt::offset).containsExactly(0L);
    }

    @Test
    void exactlyOneOfThePartitionsThatAreAskedAtOnceMakesALastDelivery() {
        List<String> partitions = twoSuspectsInEachOf(70);
        group.reportMillis = partition -> 2;

        var replies = partitions.stream().map(one -> group.send(take(one))).toList();
        group.pass(100);

        assertThat(replies).allMatch(CompletableFuture::isDone);
        assertThat(replies).filteredOn(reply -> reply.join() instanceof Reply.Entries).hasSize(1);
    }

    @Test
    void partitionThatDoesNotAnswerDelaysLastDeliveriesForAMinute() {
        twoSuspectsInEachOf(2);
        group.reportMillis = partition -> Integer.MAX_VALUE;

        int seconds = 0;
        for (Reply reply = null; !(reply instanceof Reply.Entries) && seconds < 100; seconds++) {
            CompletableFuture<Reply> sent = group.send(take("t"));
            group.pass(1_000);
            reply = sent.getNow(null);
            assertThat(reply).isNotNull();
        }

        assertThat(seconds).isBetween(60, 65);
    }

    private void makeSuspects(int limit, int count) {
        group.set(limit);
        group.put(count, "job");
        takeAll();
        group.expire();
    }

    private List<Integer> roundsUntilDone() {
        var sizes = new ArrayList<Integer>();
        for (List<Receipt> held = takeAll(); !held.isEmpty(); held = takeAll()) {
            sizes.add(held.size());
            finish(held);
        }
        return sizes;
    }

    private List<String> twoSuspectsInEachOf(int count) {
        group.set(2);
        List<String> partitions = group.growTo(count);
        for (String partition : partitions) {
            group.segment(group.topic(partition), 1)
                    .addAll(Collections.nCopies(2, Buffer.buffer("job")));
            takeFrom(partition);
        }
        group.expire();
        return partitions;
    }

    private static GroupCommand.Take take(String partition) {
        return new GroupCommand.Take(partition, "g", 10, 1 << 20, OneGroup.HOLD_MILLIS, 0);
    }

    private List<Receipt> takeFrom(String partition) {
        CompletableFuture<Reply> reply = group.send(take(partition));
        for (int millis = 0; millis < 100 && !reply.isDone(); millis++) {
            group.pass(1);
        }
        assertThat(reply).isDone();
        return reply.join() instanceof Reply.Entries some
                ? some.entries().stream().map(Receipt::of).toList()
                : List.of();
    }

    private Receipt firstOfThreeSuspects() {
        group.set(2);
        group.put(3, "job");
        group.take(3);
        group.expire();
        List<Receipt> taken = group.take(10);
        assertThat(taken).extracting(Receipt::offset).containsExactly(0L);
        return taken.get(0);
    }

    /** Like a worker with a high concurrency, which asks again while it holds entries. */
    private List<Receipt> takeAll() {
        var held = new ArrayList<Receipt>();
        for (List<Receipt> some = group.take(100); !some.isEmpty(); some = group.take(100)) {
            held.addAll(some);
        }
        return held;
    }

    private void finish(List<Receipt> held) {
        group.acknowledge(held);
        held.forEach(receipt -> done.add(receipt.offset()));
    }

    private void fail(Failure failure, List<Receipt> held) {
        if (failure == Failure.CRASH) {
            group.expire();
            return;
        }
        group.giveBack(held.stream().map(one -> one.because(Suspects.INTERRUPTED)).toList(), 0);
        if (failure == Failure.CLOSE_BEFORE_A_FAILOVER) {
            // The second one finds only the snapshot of the first.
            group.failOver(1);
            group.report("taken");
            group.failOver(1);
        }
    }
}
