package io.walrus.node.operation.append;

import static io.walrus.node.task.PartTickers.tickerOf;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.peer.ForwardedAppend;
import io.walrus.node.routing.AppendListener;
import io.walrus.node.routing.AppendResult;
import io.walrus.node.routing.wait.Waiters;
import io.walrus.node.storage.engine.AppendOutcome;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.producer.AppendPipeline;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.node.task.ManualScheduler;
import io.walrus.protocol.Reply;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** The order of one topic's appends while segments open, close and change hands. */
class AppendQueueTest {

    private static final StoredTopic TOPIC = new StoredTopic("events", 7);
    private static final StoredSegment FIRST = new StoredSegment(TOPIC, 1);
    private static final StoredSegment SECOND = new StoredSegment(TOPIC, 2);

    private final FakeRouting routing = new FakeRouting();
    private final Waiters waiters = new Waiters(new ManualScheduler());
    private final List<Boolean> wokenUnderTheLock = new ArrayList<>();
    private final AppendQueue queue =
            new AppendQueue("events", routing, waiters, () -> routing.nanos);
    private final List<String> told = new ArrayList<>();

    @Test
    void queueIsRetriedOnlyWhileAppendsWait() {
        routing.route = new Route.Local(FIRST, 1);
        submitForwarded("a", 1);
        assertThat(waiters.isAwaited(Waiters.Event.LEADER, "events")).isFalse();
        routing.route = new Route.Opening(FIRST);
        submitForwarded("b", 1);
        waiters.signal(Waiters.Event.LEADER, "events");
        tickerOf(waiters).tick();
        assertThat(waiters.isAwaited(Waiters.Event.LEADER, "events")).isTrue();

        routing.route = new Route.Local(FIRST, 1);
        tickerOf(waiters).tick();

        assertThat(routing.written).containsExactly("a", "b");
        assertThat(waiters.isAwaited(Waiters.Event.LEADER, "events")).isFalse();
    }

    @Test
    void numberedAppendHurriesARecoveryButAPlainOneDoesNot() {
        routing.route = new Route.Opening(SECOND);
        submit("a");
        assertThat(waiters.isAwaited(Waiters.Event.RECOVERY, "events")).isFalse();

        queue.submit(
                new AppendRequest(bytes("b"), false, false, 0, new ProducerSequence(5, 0)),
                10,
                listener("b"));
        assertThat(waiters.isAwaited(Waiters.Event.RECOVERY, "events")).isTrue();
    }

    /** Its answer needs the lock, and may come before whoever woke it goes on. */
    @Test
    void aWriteIsStartedWithoutTheLock() {
        routing.route = new Route.Opening(FIRST);
        submit("a");
        routing.route = new Route.Local(FIRST, 1);
        queue.flush();
        submit("b");
        assertThat(wokenUnderTheLock).containsExactly(false, false);
    }

    @Test
    void forwardedAppendsWaitInOrderWhileTheirSegmentIsBeingOpened() {
        routing.route = new Route.Opening(FIRST);
        submitForwarded("a", 1);
        routing.route = new Route.Local(FIRST, 1);
        submitForwarded("b", 1);
        assertThat(told).isEmpty();
        queue.flush();
        assertThat(routing.written).containsExactly("a", "b");
    }

    @Test
    void aForwardedAppendWaitsForASegmentThatThisNodeDoesNotKnowYet() {
        routing.route = new Route.Remote(FIRST, 3);
        submitForwarded("a", 2);
        assertThat(told).isEmpty();
        routing.route = new Route.Local(SECOND, 2);
        queue.flush();
        assertThat(routing.written).containsExactly("a");
        assertThat(routing.forwarded).isEmpty();
    }

    /** Its sender may be cut off, and mean a deleted topic of the same name. */
    @Test
    void forwardedAppendForALaterSegmentDelaysNoneForTheOpenOne() {
        routing.route = new Route.Opening(FIRST);
        submitForwarded("stale", 2);
        submitForwarded("a", 1);
        routing.route = new Route.Local(FIRST, 1);
        submitForwarded("b", 1);
        assertThat(routing.written).isEmpty();

        queue.flush();
        submitForwarded("c", 1);
        assertThat(routing.written).containsExactly("a", "b", "c");

        routing.answer("a", new AppendOutcome.Appended(FIRST.id(), 0, 1));
        queue.flush();
        assertThat(told).containsExactly("a stored", "stale NO_LEADER");
    }

    @Test
    void aForwardedAppendForAClosedSegmentOrAnotherLeaderIsRefusedAtOnce() {
        routing.route = new Route.Local(SECOND, 2);
        submitForwarded("a", 1);
        routing.route = new Route.Remote(SECOND, 3);
        submitForwarded("b", 2);
        submitForwarded("c", 0);
        routing.route = new Route.Sealing(SECOND);
        submitForwarded("d", 2);
        assertThat(told)
                .containsExactly("a NO_LEADER", "b NO_LEADER", "c NO_LEADER", "d NO_LEADER");
        assertThat(routing.forwarded).isEmpty();
        assertThat(routing.written).isEmpty();
    }

    @Test
    void aForwardedAppendIsRefusedAtItsDeadlineWithNothingStored() {
        routing.route = new Route.Opening(FIRST);
        submitForwarded("a", 1);
        queue.expire();
        assertThat(told).isEmpty();
        routing.nanos = 10;
        queue.expire();
        assertThat(told).containsExactly("a NO_LEADER");
    }

    @Test
    void kafkaBatchOutlastsItsDeadlineOnlyWhileEarlierOnesAreBeingStored() {
        routing.route = new Route.Local(FIRST, 1);
        submitFromKafka("a");
        routing.route = new Route.Sealing(FIRST);
        submitFromKafka("b");
        submit("native");
        routing.nanos = 8;
        routing.answer("a", new AppendOutcome.Appended(FIRST.id(), 0, 1));

        routing.nanos = 17;
        queue.expire();
        assertThat(told).containsExactly("a stored", "native NO_LEADER");

        routing.nanos = 18;
        queue.expire();
        assertThat(told).endsWith("b NO_LEADER");
    }

    @Test
    void refusedAppendIsToldTheStateOfItsSegment() {
        AppendRequest second = forwarded("a", 2);
        assertThat(NoLeaderFailure.of(second, new Route.Local(FIRST, 1)).message())
                .contains("segment 2 is not open yet", "latest segment is 1", "nothing was stored");
        assertThat(NoLeaderFailure.of(forwarded("a", 1), new Route.Local(SECOND, 2)).message())
                .contains("segment 1 is closed", "latest segment is 2");
        assertThat(NoLeaderFailure.of(second, new Route.Opening(SECOND)).message())
                .contains("segment 2 is being opened");
        assertThat(NoLeaderFailure.of(second, new Route.Remote(SECOND, 3)).message())
                .contains("segment 2 is led by node 3");
    }

    @Test
    void aForwardedAppendThatTheLogRefusesIsReturnedToItsSender() {
        routing.route = new Route.Local(FIRST, 1);
        submitForwarded("a", 1);
        routing.answer("a", new AppendOutcome.NotHere(FIRST.id(), "no lease"));
        assertThat(told).containsExactly("a NO_LEADER");
    }

    @Test
    void afterARefusedAppendNothingIsSentUntilAllInFlightAreAnswered() {
        routing.route = new Route.Local(FIRST, 1);
        submit("a");
        submit("b");
        routing.answer("a", new AppendOutcome.NotHere(FIRST.id(), "no lease"));
        submit("c");
        assertThat(routing.written).containsExactly("a", "b");
        routing.answer("b", new AppendOutcome.NotHere(FIRST.id(), "no lease"));
        queue.flush();
        assertThat(routing.written).containsExactly("a", "b", "a", "b", "c");
        assertThat(routing.pipelines.get(2)).isNotSameAs(routing.pipelines.get(0));
        assertThat(routing.pipelines.get(2)).isSameAs(routing.pipelines.get(4));
    }

    @Test
    void aRefusedAppendFailsIfALaterOneWasStoredMeanwhile() {
        routing.route = new Route.Remote(FIRST, 3);
        submit("a");
        submit("b");
        routing.forwarded.get(0).accept(new ForwardedAppend(List.of(), 1, "no lease"));
        routing.forwarded
                .get(1)
                .accept(
                        new ForwardedAppend(
                                List.of(new ForwardedAppend.Part(1, new Reply.Place(1, 0))),
                                0,
                                ""));
        queue.flush();
        assertThat(told).containsExactly("b stored", "a NO_LEADER");
        assertThat(routing.forwarded).hasSize(2);
    }

    @Test
    void aQueueClosesOnlyWhenItIsEmptyAndRefusesAppendsThen() {
        routing.route = new Route.Opening(FIRST);
        submit("a");
        assertThat(queue.close()).isFalse();
        routing.route = new Route.Local(FIRST, 1);
        queue.flush();
        assertThat(queue.close()).isFalse();
        routing.answer("a", new AppendOutcome.Appended(FIRST.id(), 0, 1));
        assertThat(queue.close()).isTrue();
        assertThat(submit("b")).isFalse();
        assertThat(routing.written).containsExactly("a");
        assertThat(told).containsExactly("a stored");
    }

    @Test
    void abandonedAppendIsAnsweredOnceAndHoldsUpOnlyThisNodesLog() {
        routing.route = new Route.Local(FIRST, 1);
        submit("a");
        queue.abandonLate("the disk hangs");
        assertThat(told).isEmpty();
        routing.nanos = 10;
        queue.abandonLate("the disk hangs");
        submit("b");
        assertThat(routing.written).containsExactly("a");

        routing.route = new Route.Remote(SECOND, 3);
        queue.flush();
        routing.answer("a", new AppendOutcome.Appended(FIRST.id(), 0, 1));

        assertThat(routing.forwarded).hasSize(1);
        assertThat(told).containsExactly("a UNKNOWN");
    }

    @Test
    void appendsAfterAnAbandonedOneGetANewPipeline() {
        routing.route = new Route.Local(FIRST, 1);
        submit("a");
        routing.nanos = 10;
        queue.abandonLate("the disk hangs");
        routing.answer("a", new AppendOutcome.NotHere(FIRST.id(), "it is closed"));

        submit("b");

        assertThat(routing.pipelines).hasSize(2).doesNotHaveDuplicates();
    }

    @Test
    void appendThatNamesItsTopicIsStoredInNoOther() {
        routing.route = new Route.Opening(FIRST);
        submitFor("old", TOPIC.id());
        routing.route = new Route.Local(new StoredTopic("events", 9).segment(1), 2);
        queue.flush();
        submitFor("current", 9);
        submitFor("unseen", 11);

        assertThat(routing.written).containsExactly("current");
        assertThat(told).containsExactly("old NO_TOPIC", "unseen NO_LEADER");
    }

    private void submitFor(String payload, long topicId) {
        queue.submit(
                new AppendRequest(
                        bytes(payload), true, true, 1, ProducerSequence.NONE, topicId, false),
                10,
                listener(payload));
    }

    private boolean submit(String payload) {
        return queue.submit(AppendRequest.of(bytes(payload)), 10, listener(payload));
    }

    private void submitFromKafka(String payload) {
        var batch = AppendRequest.ofRecords(bytes(payload), ProducerSequence.NONE, TOPIC.id());
        queue.submit(batch.patient(), 10, listener(payload));
    }

    private void submitForwarded(String payload, int segment) {
        queue.submit(forwarded(payload, segment), 10, listener(payload));
    }

    private static AppendRequest forwarded(String payload, int segment) {
        return new AppendRequest(bytes(payload), false, true, segment, ProducerSequence.NONE);
    }

    private static List<ByteBuffer> bytes(String payload) {
        return List.of(ByteBuffer.wrap(payload.getBytes(UTF_8)));
    }

    private AppendListener listener(String payload) {
        return (count, result) ->
                told.add(
                        payload
                                + " "
                                + (result instanceof AppendResult.Failed failed
                                        ? failed.code().name()
                                        : "stored"));
    }

    /** Answers when the test says so. */
    private final class FakeRouting implements AppendQueue.Routing {
        private Route route = new Route.NoTopic();
        private long nanos;
        private final List<AppendPipeline> pipelines = new ArrayList<>();
        private final List<Consumer<AppendOutcome>> outcomes = new ArrayList<>();
        private final List<String> written = new ArrayList<>();
        private final List<Consumer<ForwardedAppend>> forwarded = new ArrayList<>();

        @Override
        public Route route() {
            return route;
        }

        @Override
        public Runnable appendLocally(
                StoredSegment segment,
                AppendRequest request,
                ProducerHistory earlier,
                AppendPipeline pipeline,
                Consumer<AppendOutcome> whenDone) {
            pipelines.add(pipeline);
            outcomes.add(whenDone);
            written.add(UTF_8.decode(request.payloads().get(0).duplicate()).toString());
            return () -> wokenUnderTheLock.add(Thread.holdsLock(queue));
        }

        @Override
        public void forward(
                Route.Remote leader, AppendRequest request, Consumer<ForwardedAppend> whenDone) {
            forwarded.add(whenDone);
        }

        void answer(String payload, AppendOutcome outcome) {
            outcomes.get(written.indexOf(payload)).accept(outcome);
        }
    }
}
