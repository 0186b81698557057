package io.walrus.node.operation.group;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.walrus.metadata.MetadataCommand;
import io.walrus.node.adapter.verb.GroupRequests;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.task.FailureLog;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;

/** A coordinator that has lost its lease, its group or its topic answers nothing from memory. */
class DeposedCoordinatorTest {

    private static final List<Receipt> UNKNOWN_HERE = List.of(new Receipt(1, 5, 1));

    private final OneGroup group = new OneGroup();

    static List<GroupCommand> requestsThatWriteNothing() {
        return List.of(
                OneGroup.takeCommand(1),
                new GroupCommand.Acknowledge("t", "g", UNKNOWN_HERE),
                new GroupCommand.GiveBack("t", "g", 0, UNKNOWN_HERE),
                new GroupCommand.Excuse("t", "g", 0, UNKNOWN_HERE),
                new GroupCommand.Reject("t", "g", UNKNOWN_HERE),
                new GroupCommand.Extend("t", "g", 1, UNKNOWN_HERE),
                new GroupCommand.State("t", "g"),
                new GroupCommand.Redrive("t", "g"),
                new GroupCommand.SetByKey(OneGroup.settings(1)));
    }

    @ParameterizedTest
    @MethodSource("requestsThatWriteNothing")
    void replyNeedsTheLease(GroupCommand request) {
        group.set(1);
        Reply withLease = group.ask(request);

        group.hasLease = false;
        assertRefused(group.ask(request), ErrorCode.NO_LEADER);

        group.hasLease = true;
        assertThat(group.ask(request)).isEqualTo(withLease);
    }

    @Test
    void denyingThatTheGroupExistsNeedsTheLease() {
        assertRefused(group.ask(OneGroup.takeCommand(1)), ErrorCode.NO_GROUP);

        group.hasLease = false;

        assertRefused(group.ask(OneGroup.takeCommand(1)), ErrorCode.NO_LEADER);
    }

    @Test
    void takeIsWrittenWhileAnAcknowledgementIsInFlight() {
        group.set(0);
        group.put("a");
        group.put("b");
        var ack = new GroupCommand.Acknowledge("t", "g", group.take(1));
        group.slowTopic = group.ownName();
        CompletableFuture<Reply> acknowledged = group.send(ack);
        CompletableFuture<Reply> taken = group.send(OneGroup.takeCommand(1));

        group.delayedAnswers.removeLast().run();
        assertThat(acknowledged).isNotDone();
        assertThat(taken).isNotDone();
        group.delayedAnswers.removeLast().run();

        assertThat(acknowledged).isCompletedWithValue(Reply.ok());
        assertThat(taken).isCompletedWithValueMatching(Reply.Entries.class::isInstance);
    }

    @Test
    void leaseIsCheckedAfterEarlierRecordsAreStored() {
        group.set(0);
        group.put("a");
        var ack = new GroupCommand.Acknowledge("t", "g", group.take(1));
        group.slowTopic = group.ownName();
        CompletableFuture<Reply> wrote = group.send(ack);
        CompletableFuture<Reply> repeated = group.send(ack);
        assertThat(repeated).isNotDone();

        group.hasLease = false;
        group.delayedAnswers.remove().run();

        assertThat(wrote).isCompletedWithValue(Reply.ok());
        assertRefused(repeated.join(), ErrorCode.NO_LEADER);
    }

    @Test
    void groupIsStillReportedWhenTheDiskIsFull() {
        group.set(0);
        group.isDiskFull = true;
        assertRefused(group.set(0), ErrorCode.STORAGE_FULL);

        assertThat(group.report("waiting")).isZero();
    }

    @Test
    void coordinatorWithoutTheLeaseWritesNoDeadLetter() {
        group.set(1);
        group.put("a");
        group.take(1);

        group.hasLease = false;
        group.expire();

        assertThat(group.metadata.view().topic("dead")).isEmpty();
    }

    @Test
    void deadLettersOfAnEndedTermAreNotReportedAsAFailure() {
        group.set(1);
        group.put("a");
        var giveBack = new GroupCommand.GiveBack("t", "g", 0, group.take(1));
        group.slowTopic = group.ownName();
        var _ = group.send(giveBack);
        var logger = (Logger) LoggerFactory.getLogger(FailureLog.class);
        var events = new ListAppender<ILoggingEvent>();
        events.start();
        logger.addAppender(events);
        try {
            group.slowTopic = "";
            group.failOver(1);
            group.delayedAnswers.remove().run();
        } finally {
            logger.detachAppender(events);
        }

        assertThat(events.list)
                .map(ILoggingEvent::getFormattedMessage)
                .noneMatch(line -> line.contains("dead letters"));
        group.take(1);
        assertThat(group.report("dead_letters")).isOne();
    }

    @Test
    void recordsNameTheIdOfTheGroup() {
        group.set(0);

        assertThat(group.namedIds).containsExactly(group.own().id());
    }

    @Test
    void coordinatorReadsNothingFromARecreatedTopic() {
        group.set(0);
        var own = group.own();
        var topic = group.topic("t");
        group.apply(new MetadataCommand.DeleteTopic("t", topic.id()));
        group.create("t");
        group.put("of the new topic");

        var reply =
                GroupRequests.answer(group.groups, own, topic, OneGroup.takeCommand(1), () -> true);

        assertThat(reply.toCompletableFuture()).isCompletedExceptionally();
    }

    @ParameterizedTest
    @EnumSource(names = {"INTERNAL", "UNKNOWN", "NO_SEGMENT", "NO_TOPIC"})
    void readThatFailsDuringAFailoverCanBeRetried(ErrorCode code) {
        group.set(0);
        group.readFailure = new RefusedException(code, "the other node is behind or down");
        assertRefused(group.ask(OneGroup.takeCommand(1)), ErrorCode.NO_LEADER);

        group.failOver(1);

        assertRefused(group.acknowledge(UNKNOWN_HERE), ErrorCode.NO_LEADER);
    }

    @Test
    void offsetThatNoSegmentCanHaveIsABadRequest() {
        group.set(0);

        assertRefused(
                group.acknowledge(List.of(new Receipt(1, 1L << 40, 1))), ErrorCode.BAD_REQUEST);
    }

    static void assertRefused(Reply reply, ErrorCode code) {
        assertThat(reply)
                .isInstanceOfSatisfying(
                        Reply.Err.class, err -> assertThat(err.code()).isEqualTo(code));
    }
}
