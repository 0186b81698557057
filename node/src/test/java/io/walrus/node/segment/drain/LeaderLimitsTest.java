package io.walrus.node.segment.drain;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.node.segment.ReplacedLeaders;
import io.walrus.node.task.SickNodes;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Node 1 watches node 2, which leads one topic, and whose lease never appears to end. */
final class LeaderLimitsTest {

    private final SickNodes sickNodes = new SickNodes();
    private final LeaderLimits limits = new LeaderLimits(1, sickNodes);
    private long nowMillis;
    private final ReplacedLeaders replaced =
            new ReplacedLeaders(leader -> limits.onTakeover(leader, nowMillis));
    private ClusterMetadata view = ClusterMetadata.EMPTY;

    @BeforeEach
    void startThreeNodes() {
        apply(new MetadataCommand.FoundCluster("cluster", 1, 1));
        for (int id = 1; id <= 3; id++) {
            var node = new NodeMetadata(id, "host:" + id, "host", id, "store" + id, 1);
            apply(new MetadataCommand.RegisterNode(node, ""));
        }
        apply(new MetadataCommand.CreateTopic("orders", Placement.single(2)));
        assertThat(roomAt(0)).isEmpty();
        nowMillis = 1_000;
    }

    @Test
    void nodeGetsNoPartitionsForHalfAMinuteAfterATakeover() {
        apply(takeover());

        assertThat(sickNodes.roomOf(2)).contains(0);
        assertThat(roomAt(30_999)).contains(0);
        assertThat(roomAt(31_000)).isEmpty();
    }

    @Test
    void takeoverIsNoticedInAChangeThatNamesNoTopic() {
        replaced.onChange(ViewChange.whole(view.apply(takeover()).next()));

        assertThat(sickNodes.roomOf(2)).contains(0);
    }

    @Test
    void segmentThatStaysUnsealedDoesNotProlongTheWait() {
        apply(takeover());

        nowMillis = 20_000;
        replaced.onChange(new ViewChange(view, Optional.of(Set.of("orders"))));

        assertThat(roomAt(31_000)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "1, 0", "2, 1", "4, 2", "9, 4"})
    void eachOfTwoPeersUsesHalfOfTheRoom(int limit, int share) {
        assertThat(roomWithLimit(limit)).contains(share);
    }

    @Test
    void roomIsNotSpentAgainWhileTheReportIsOutdated() {
        assertThat(roomWithLimit(2)).contains(1);

        apply(new MetadataCommand.CreateTopic("invoices", Placement.single(2)));

        assertThat(roomWithLimit(2)).contains(0);
    }

    @Test
    void nodeUsesAllOfItsOwnRoom() {
        apply(new MetadataCommand.CreateTopic("invoices", Placement.single(1)));

        limits.setOwn(Optional.of(8), view);

        assertThat(sickNodes.roomOf(1)).contains(7);
    }

    private Optional<Integer> roomAt(long millis) {
        limits.onRound(view, view.nodes().keySet(), Map.of(), millis);
        return sickNodes.roomOf(2);
    }

    private Optional<Integer> roomWithLimit(int limit) {
        var report =
                new Report(
                        2,
                        1,
                        1,
                        List.of(),
                        List.of(),
                        "",
                        "",
                        Optional.empty(),
                        Optional.of(limit));
        limits.onRound(view, view.nodes().keySet(), Map.of(2, report), nowMillis);
        return sickNodes.roomOf(2);
    }

    private MetadataCommand takeover() {
        SegmentMetadata open = view.topic("orders").orElseThrow().lastSegment();
        var id = new SegmentId("orders", open.number());
        return new MetadataCommand.BeginSeal(id, open.epoch(), Optional.of(Placement.single(1)));
    }

    private void apply(MetadataCommand command) {
        ClusterMetadata.Transition done = view.apply(command);
        assertThat(done.outcome().isApplied()).as("%s", done.outcome()).isTrue();
        replaced.onChange(ViewChange.of(view, command, done.next()));
        view = done.next();
    }
}
