package io.walrus.node.replica;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.Replica;
import io.walrus.metadata.ReplicaPlacement;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.StoredSegment;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Finds the count of one segment whose leader is gone, and has it committed: asks the replicas to
 * take nothing more, has a quorum get the longest log, and proposes its count. Whatever was done
 * before a failure may be done again. Any thread; the lock guards the answers.
 */
final class RecoveryRun {

    /** How long further answers are waited for when there are enough. */
    private static final long GRACE_MILLIS = 50;

    private static final long AGAIN_MILLIS = 50;
    private static final long MILLIS_MAX = 20_000;

    private final MetadataService metadata;
    private final ReplicaLinks links;
    private final Supplier<Set<Integer>> liveNodes;
    private final TopicMetadata topic;
    private final SegmentMetadata segment;
    private final List<SegmentRecovery.Answer> answers = new ArrayList<>();
    private final CompletableFuture<List<SegmentRecovery.Answer>> enough =
            new CompletableFuture<>();

    RecoveryRun(
            MetadataService metadata,
            ReplicaLinks links,
            Supplier<Set<Integer>> liveNodes,
            TopicMetadata topic,
            SegmentMetadata segment) {
        this.metadata = metadata;
        this.links = links;
        this.liveNodes = liveNodes;
        this.topic = topic;
        this.segment = segment;
    }

    /** Completes with what became of the proposal. */
    CompletionStage<Outcome> begin() {
        segment.copies().forEach(this::fence);
        links.later(
                MILLIS_MAX,
                () -> enough.completeExceptionally(new IllegalStateException(missing())));
        return enough.thenCompose(this::sealAndPropose);
    }

    private String missing() {
        return "expected answers of %d of the replicas of segment %d of %s on nodes %s, found %s"
                .formatted(
                        answersNeeded(),
                        segment.number(),
                        topic.name(),
                        segment.replicas(),
                        answers);
    }

    private void fence(Replica replica) {
        if (enough.isDone() || !replica.isIn(metadata.view())) {
            return;
        }
        links.ask(
                        replica.node(),
                        new Command.Fence(topic.name(), segment.number(), segment.epoch()))
                .onComplete(
                        answer -> {
                            if (answer.result() instanceof Reply.Json json) {
                                add(SegmentRecovery.Answer.of(replica, json.text()));
                            } else {
                                links.later(AGAIN_MILLIS, () -> fence(replica));
                            }
                        });
    }

    private void add(SegmentRecovery.Answer answer) {
        int count;
        synchronized (this) {
            answers.add(answer);
            count = answers.size();
        }
        if (count == segment.replicas().size()) {
            finish();
        } else if (count == answersNeeded()) {
            links.later(GRACE_MILLIS, this::finish);
        }
    }

    /** Where fewer are left in the cluster, the leader's store is among them and has everything. */
    private int answersNeeded() {
        return Math.min(segment.answersNeeded(), segment.holders(metadata.view()).size());
    }

    private void finish() {
        List<SegmentRecovery.Answer> all;
        synchronized (this) {
            all = List.copyOf(answers);
        }
        enough.complete(all);
    }

    private CompletionStage<Outcome> sealAndPropose(List<SegmentRecovery.Answer> told) {
        SegmentRecovery found = SegmentRecovery.from(told);
        ClusterMetadata view = metadata.view();
        int needed = Math.min(segment.ackQuorum(), view.nodes().size());
        Set<Integer> live = liveNodes.get();
        List<Integer> answered = told.stream().map(answer -> answer.replica().node()).toList();
        List<Replica> targets = SealTargets.of(view, answered, live, needed);
        return SealQuorum.of(
                        links,
                        StoredSegment.of(topic, segment.number()),
                        found.count(),
                        found.source().node(),
                        targets,
                        SealTargets.spares(view, targets, live),
                        needed)
                .thenCompose(holders -> propose(found, holders));
    }

    private CompletionStage<Outcome> propose(SegmentRecovery found, List<Replica> holders) {
        return metadata.propose(
                new MetadataCommand.SealReplicated(
                        StoredSegment.of(topic, segment.number()).id(),
                        segment.epoch(),
                        found.source().storeId(),
                        found.count(),
                        found.cursor(),
                        next(),
                        holders));
    }

    /** Needed only where nobody leads the topic. */
    private Optional<Placement> next() {
        ClusterMetadata view = metadata.view();
        return liveNodes.get().stream()
                .findFirst()
                .map(live -> ReplicaPlacement.next(view, topic, live, liveNodes.get()));
    }
}
