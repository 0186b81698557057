package io.walrus.node.operation.group;

import static io.walrus.node.operation.group.DeposedCoordinatorTest.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.adapter.verb.GroupRequests;
import io.walrus.node.operation.coordinator.StateLoader;
import io.walrus.node.segment.RefusedException;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** State that cannot be read is never replaced by an older or an empty one. */
class GroupLoadingTest {

    private final OneGroup group = new OneGroup();

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void shortCopyIsRetriedAndNothingIsRemoved(int recordsLeft) {
        finishOneEntry();
        group.failOver(1);
        group.set(4);
        group.set(5);
        group.failOver(1);
        List<Buffer> copy = group.segment(group.own(), 2);
        List<Buffer> all = List.copyOf(copy);
        copy.subList(recordsLeft, copy.size()).clear();

        assertRefused(group.ask(OneGroup.takeCommand(1)), ErrorCode.NO_LEADER);
        assertThat(group.metadata.proposed()).isEmpty();

        copy.clear();
        copy.addAll(all);
        group.pass(200);
        assertThat(group.take(1)).isEmpty();
        assertThat(group.metadata.proposed())
                .hasExactlyElementsOfTypes(MetadataCommand.RemoveSegments.class);
    }

    @Test
    void failedLoadIsSpacedOutReportedAndRetriedWithoutARequest() {
        finishOneEntry();
        group.failOver(1);
        group.readFailure = new RefusedException(ErrorCode.UNKNOWN, "down");
        assertRefused(group.ask(OneGroup.takeCommand(1)), ErrorCode.NO_LEADER);
        assertRefused(group.ask(OneGroup.takeCommand(1)), ErrorCode.NO_LEADER);
        assertThat(group.stateReads).isOne();
        assertThat(group.runtime.failedLoads()).isEmpty();

        group.pass(600_000);
        assertThat(group.stateReads).isBetween(100, 150);
        assertThat(group.runtime.failedLoads())
                .singleElement()
                .asString()
                .contains("group g of t", "down");

        group.readFailure = null;
        group.pass(5_000);
        assertThat(group.runtime.failedLoads()).isEmpty();
        assertThat(group.segment(group.own(), 2)).isNotEmpty();
    }

    @Test
    void sealEndsTheDelayAfterAFailedLoad() {
        finishOneEntry();
        var first = new SegmentId(group.ownName(), 1);
        group.apply(
                new MetadataCommand.BeginSeal(
                        first,
                        group.own().lastSegment().epoch(),
                        Optional.of(Placement.single(1))));
        assertRefused(group.ask(OneGroup.takeCommand(1)), ErrorCode.NO_LEADER);

        group.apply(
                new MetadataCommand.CompleteSeal(
                        first,
                        group.own().firstSegment().epoch(),
                        "store-1",
                        group.segment(group.own(), 1).size(),
                        group.own().cursor(),
                        Optional.empty()));

        assertThat(group.take(1)).isEmpty();
    }

    @Test
    void requestWithAnOlderViewStartsNoSecondTerm() {
        finishOneEntry();
        TopicMetadata stale = group.own();
        group.failOver(1);
        group.set(0);
        int records = group.segment(group.own(), 2).size();

        GroupRequests.answer(
                group.groups, stale, group.topic("t"), OneGroup.takeCommand(1), () -> true);
        group.take(1);

        assertThat(group.segment(group.own(), 2)).hasSize(records);
    }

    @Test
    void lostSegmentIsReportedAndTheOlderOneIsKept() {
        finishOneEntry();
        group.failOver(2);
        group.segment(group.own(), 2).addAll(group.segment(group.own(), 1));
        group.failOver(1);
        group.apply(new MetadataCommand.RemoveNode(2, "store-2"));

        Reply reply = group.ask(OneGroup.takeCommand(1));

        assertRefused(reply, ErrorCode.GONE);
        assertThat(((Reply.Err) reply).message()).contains("walrus group delete t g --yes");
        assertRefused(group.set(0), ErrorCode.GONE);
        assertThat(group.metadata.proposed()).isEmpty();
    }

    @Test
    void givenUpSegmentIsPassedForTheOlderState() {
        finishOneEntry();
        group.failOver(2);
        group.segment(group.own(), 2).addAll(group.segment(group.own(), 1));
        group.failOver(1);
        group.apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.RECOVERY));

        group.apply(new MetadataCommand.RemoveNode(2, "store-2"));

        group.put("b");
        assertThat(group.take(2)).containsExactly(new Receipt(1, 1, 1));
    }

    @Test
    void segmentThatAnEarlierRestoreLeftEmptyCountsAsGivenUp() {
        var restored =
                new SegmentMetadata(
                        1,
                        OptionalLong.of(0),
                        SegmentState.SEALED,
                        1,
                        0,
                        "none",
                        0,
                        List.of(0),
                        OptionalLong.of(0),
                        List.of("none"));
        group.failOver(1);

        assertThat(StateLoader.lacksRecords(restored)).isTrue();
        assertThat(StateLoader.lacksRecords(group.own().firstSegment())).isFalse();
    }

    /** Unless each append is synced, a power cut can empty the open segment. */
    @Test
    void stateSurvivesTheLossOfTheOpenSegment() {
        finishOneEntry();
        group.failOver(1);
        group.take(1);
        group.segment(group.own(), 2).clear();
        group.failOver(1);

        assertThat(group.set(0)).isEqualTo(Reply.ok());
    }

    @Test
    void stateThatOnlyRemovedSegmentsHadIsReportedAsLost() {
        finishOneEntry();
        group.failOver(1);
        group.take(1);
        group.apply(
                new MetadataCommand.RemoveSegments(
                        group.own().name(), group.own().id(), 2, RetentionRule.EVERYTHING));
        group.segment(group.own(), 2).clear();
        group.failOver(1);

        assertRefused(group.set(0), ErrorCode.GONE);
    }

    @Test
    void groupWhoseCreationWasInterruptedCanBeCreated() {
        group.failOver(1);

        assertRefused(group.ask(OneGroup.takeCommand(1)), ErrorCode.NO_GROUP);
        assertThat(group.set(0)).isEqualTo(Reply.ok());
    }

    @Test
    void requestedStartSurvivesFailovers() {
        group.ask(new GroupCommand.Set("t", "g", 1, 5, 0, "dead"));
        for (int i = 0; i < 2; i++) {
            group.failOver(1);
            group.set(0);
        }

        assertThat(group.report("start_offset")).isEqualTo(5);
    }

    private void finishOneEntry() {
        group.set(0);
        group.put("a");
        group.acknowledge(group.take(1));
    }
}
