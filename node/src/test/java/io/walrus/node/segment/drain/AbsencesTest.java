package io.walrus.node.segment.drain;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.ViewChange;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Node 1 watches node 2, whose lease never appears to end. */
final class AbsencesTest {

    private final Absences absences = new Absences();
    private ClusterMetadata view = ClusterMetadata.EMPTY;

    @BeforeEach
    void startTwoNodes() {
        apply(new MetadataCommand.FoundCluster("cluster", 1, 1), 0);
        for (int id = 1; id <= 2; id++) {
            var node = new NodeMetadata(id, "host:" + id, "host", id, "store" + id, 1);
            apply(new MetadataCommand.RegisterNode(node, ""), 0);
        }
        apply(new MetadataCommand.CreateTopic("orders", Placement.single(2)), 0);
        absences.followLeases(view, 1, Set.of(1, 2), 0);
    }

    @Test
    void nodeGetsNoPartitionsForHalfAMinuteAfterATakeover() {
        takeOver(1_000);

        assertThat(absences.roomOf(2, 30_999)).contains(0);
        assertThat(absences.roomOf(2, 31_000)).isEmpty();
    }

    @Test
    void segmentThatStaysUnsealedDoesNotProlongTheWait() {
        takeOver(1_000);

        absences.followTakeovers(new ViewChange(view, Optional.of(Set.of("orders"))), 20_000);

        assertThat(absences.roomOf(2, 31_000)).isEmpty();
    }

    private void takeOver(long nowMillis) {
        SegmentMetadata open = view.topic("orders").orElseThrow().lastSegment();
        var id = new SegmentId("orders", open.number());
        var next = Optional.of(Placement.single(1));
        apply(new MetadataCommand.BeginSeal(id, open.epoch(), next), nowMillis);
    }

    private void apply(MetadataCommand command, long nowMillis) {
        ClusterMetadata.Transition done = view.apply(command);
        assertThat(done.outcome().isApplied()).as("%s", done.outcome()).isTrue();
        absences.followTakeovers(ViewChange.of(view, command, done.next()), nowMillis);
        view = done.next();
    }
}
