package io.walrus.node.segment.replica;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.Replica;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.task.ConcurrencyLimit;
import io.walrus.node.task.Stages;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Finds the sealing segments whose recovery needs a node, because other replicas are damaged or
 * unsure. The metadata counts every replica as intact, so it would let that node be removed without
 * force. Any thread; nothing blocks.
 */
final class AwaitedNode {

    private final ReplicaLinks links;
    private final ClusterMetadata view;
    private final Set<Integer> live;
    private final int node;

    AwaitedNode(ReplicaLinks links, Set<Integer> live, int node) {
        this.links = links;
        this.view = links.view();
        this.live = live;
        this.node = node;
    }

    /** Fails if a live replica does not answer, because it may be the unsure one. */
    CompletionStage<List<StoredSegment>> segmentsInNeed() {
        var sealing = new ArrayList<StoredSegment>();
        for (TopicMetadata topic : view.topics().values()) {
            for (SegmentMetadata segment : topic.segments()) {
                if (segment.state() == SegmentState.SEALING
                        && segment.isReplicated()
                        && segment.holders(view).contains(node)) {
                    sealing.add(StoredSegment.of(topic, segment.number()));
                }
            }
        }
        return new ConcurrencyLimit(Recoveries.RUNS_MAX)
                .each(sealing, this::ifInNeed)
                .thenApply(found -> found.stream().flatMap(Optional::stream).toList());
    }

    /** Fencing a sealing segment changes nothing that its recovery does not change too. */
    private CompletionStage<Optional<StoredSegment>> ifInNeed(StoredSegment segment) {
        SegmentMetadata known = segment.knownIn(view).orElseThrow();
        List<Replica> asked =
                known.copies().stream()
                        .filter(copy -> copy.node() != node && copy.isIn(view))
                        .filter(copy -> live.contains(copy.node()))
                        .toList();
        return Stages.each(asked, copy -> links.fence(copy, segment, known.epoch()))
                .thenApply(answers -> Optional.of(segment).filter(one -> isNeeded(known, answers)))
                .exceptionallyCompose(
                        failure ->
                                RecoveryRun.isNeeded(segment, links.view())
                                        ? CompletableFuture.failedStage(failure)
                                        : CompletableFuture.completedStage(Optional.empty()));
    }

    /** A replica that is down counts as intact, as it does in the metadata. */
    private boolean isNeeded(SegmentMetadata known, List<SegmentRecovery.Answer> answers) {
        List<Integer> unsure = SegmentRecovery.unsureAmong(answers);
        return !unsure.isEmpty()
                && !known.isWholeAt(
                        known.holders(view).stream()
                                .filter(holder -> holder != node && !unsure.contains(holder))
                                .toList());
    }
}
