package io.walrus.node.segment.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.internal.wire.ErrorToken;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.Replica;
import io.walrus.metadata.SegmentState;
import io.walrus.node.segment.FakeMetadata;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.task.ManualScheduler;
import io.walrus.node.task.Stalls;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Node 1 seals a segment whose other replica, node 2, cannot store it. */
final class SealQuorumTest {
    private final ManualScheduler scheduler = new ManualScheduler();
    private Set<Integer> live = Set.of(1, 2, 3);
    private final Stalls stalls = new Stalls(scheduler);
    private Reply replyOfReplica = new Reply.Err(ErrorCode.STORAGE_FULL, "no space");

    @Test
    void spareNodeReplacesALiveReplicaWithAFullDisk() {
        CompletionStage<List<Replica>> holders = seal();
        scheduler.advance(3_000);

        assertThat(holders)
                .isCompletedWithValue(List.of(new Replica(1, "s1"), new Replica(3, "s3")));
    }

    @Test
    void nodeThatBecomesLiveDuringTheSealIsASpareToo() {
        live = Set.of(1);
        CompletionStage<List<Replica>> holders = seal();
        scheduler.advance(3_000);
        assertThat(holders).isNotDone();

        live = Set.of(1, 2, 3);
        scheduler.advance(1_000);

        assertThat(holders)
                .isCompletedWithValue(List.of(new Replica(1, "s1"), new Replica(3, "s3")));
    }

    @ParameterizedTest
    @CsvSource({"0, 1", "1, 0"})
    void copyThatKeepsFailingHasStalledUnlessItAdvances(int entriesPerAttempt, int stalled) {
        live = Set.of(1, 2);
        CompletionStage<List<Replica>> holders = seal();

        for (int attempt = 0; attempt < 6; attempt++) {
            int copied = attempt * entriesPerAttempt;
            replyOfReplica =
                    new Reply.Err(ErrorCode.NO_LEADER, ErrorToken.COPYING.mark(copied, "copying"));
            scheduler.advance(1_000);
            replyOfReplica = new Reply.Err(ErrorCode.NO_LEADER, "node 1 did not answer");
            scheduler.advance(1_000);
        }

        assertThat(holders).isNotDone();
        assertThat(stalls.stalled()).hasSize(stalled);
    }

    private CompletionStage<List<Replica>> seal() {
        var metadata = new FakeMetadata();
        metadata.apply(new MetadataCommand.FoundCluster("cluster", 2, 2));
        for (int id = 1; id <= 3; id++) {
            var node = new NodeMetadata(id, "h:" + id, "h", id, "s" + id, 1);
            metadata.apply(new MetadataCommand.RegisterNode(node, ""));
        }
        ReplicaLinks.Sender others =
                (node, copy) ->
                        CompletableFuture.completedStage(
                                node.id() == 2 ? replyOfReplica : Reply.ok());
        metadata.apply(
                new MetadataCommand.CreateTopic(
                        "events", new MetadataCommand.Placement(1, List.of(1, 2))));
        StoredSegment segment = StoredSegment.of(metadata.view().topic("events").orElseThrow(), 1);
        var links = new ReplicaLinks(1, metadata, scheduler, others, others);
        links.answerHere(
                new SilentReplica() {
                    @Override
                    public CompletionStage<Void> copy(
                            StoredSegment copied, long count, int source) {
                        return CompletableFuture.completedStage(null);
                    }
                });
        SealQuorum.Targets targets =
                SealTargets.withSpares(
                        metadata::view,
                        segment.knownIn(metadata.view()).orElseThrow(),
                        List.of(1, 2),
                        () -> live);
        Stalls.Work work = segment.track(stalls, Stalls.Kind.SEAL, () -> true);
        return SealQuorum.of(links, segment, SegmentState.OPEN, 5, 1, targets, work);
    }
}
