package io.walrus.node.replica;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.Replica;
import io.walrus.metadata.ReplicaPlacement;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.StoredSegment;
import io.walrus.node.task.Retry;
import io.walrus.node.task.Stalls;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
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

    private static final System.Logger LOG = System.getLogger(RecoveryRun.class.getName());

    /**
     * How long a live replica is waited for when there are enough answers without it. Another one
     * may have lost entries without knowing, for example in a power cut before they were synced.
     */
    private static final long LIVE_MILLIS_MAX = 2_000;

    private static final long RETRY_MILLIS = 50;
    private static final long MILLIS_MAX = 6_000;

    private final MetadataService metadata;
    private final ReplicaLinks links;
    private final SegmentStore store;
    private final Supplier<Set<Integer>> liveNodes;
    private final TopicMetadata topic;
    private final SegmentMetadata segment;
    private final StoredSegment stored;
    private final Stalls.Work work;
    private final Retry retry;

    private final List<SegmentRecovery.Answer> answers = new ArrayList<>();
    private final CompletableFuture<Void> enough = new CompletableFuture<>();

    RecoveryRun(
            MetadataService metadata,
            ReplicaLinks links,
            SegmentStore store,
            Supplier<Set<Integer>> liveNodes,
            TopicMetadata topic,
            SegmentMetadata segment,
            Stalls.Work work) {
        this.metadata = metadata;
        this.links = links;
        this.store = store;
        this.liveNodes = liveNodes;
        this.topic = topic;
        this.segment = segment;
        this.stored = StoredSegment.of(topic, segment.number());
        this.work = work;
        this.retry = Retry.every(links.scheduler(), RETRY_MILLIS);
    }

    /** Whether the segment still waits for its count, and can get one. */
    static boolean isNeeded(StoredSegment segment, ClusterMetadata view) {
        return segment.knownIn(view)
                .filter(known -> known.state() == SegmentState.SEALING && !known.isLost(view))
                .isPresent();
    }

    /** Completes with what became of the proposal. */
    CompletionStage<Outcome> begin() {
        segment.copies().forEach(this::fence);
        retry.await(() -> isOver() || isSufficient(answers()), MILLIS_MAX)
                .thenCompose(
                        some ->
                                retry.await(
                                        () ->
                                                isOver()
                                                        || !isSufficient(answers())
                                                        || !awaitsLiveReplica(),
                                        LIVE_MILLIS_MAX))
                .thenRun(() -> enough.complete(null));
        return enough.thenCompose(over -> sealAndPropose(answers()));
    }

    private boolean isOver() {
        return enough.isDone() || !isNeeded(stored, metadata.view());
    }

    private void fence(Replica replica) {
        var request = new Command.Fence(topic.name(), segment.number(), segment.epoch());
        retry.run(
                        () -> links.ask(replica.node(), stored, request),
                        () -> isOver() || !replica.isIn(metadata.view()),
                        failure -> ReplicaLinks.refusalIn(failure).ifPresent(work::failed))
                .thenAccept(
                        reply ->
                                add(
                                        SegmentRecovery.Answer.of(
                                                replica, ((Reply.Json) reply).text())));
    }

    private void add(SegmentRecovery.Answer answer) {
        synchronized (this) {
            answers.add(answer);
        }
        if (answers().size() == segment.replicas().size()) {
            enough.complete(null);
        }
    }

    private synchronized List<SegmentRecovery.Answer> answers() {
        return List.copyOf(answers);
    }

    private boolean isSufficient(List<SegmentRecovery.Answer> told) {
        ClusterMetadata view = metadata.view();
        return isNeeded(stored, view)
                && SegmentRecovery.isSufficient(segment, segment.holders(view), told);
    }

    private boolean awaitsLiveReplica() {
        List<Integer> answered = nodesOf(answers());
        Set<Integer> live = liveNodes.get();
        return segment.holders(metadata.view()).stream()
                .anyMatch(node -> live.contains(node) && !answered.contains(node));
    }

    private static List<Integer> nodesOf(List<SegmentRecovery.Answer> told) {
        return told.stream().map(answer -> answer.replica().node()).toList();
    }

    private CompletionStage<Outcome> sealAndPropose(List<SegmentRecovery.Answer> told) {
        if (!isSufficient(told)) {
            throw new RefusedException(
                    ErrorCode.NO_LEADER,
                    "expected %d undamaged replicas among nodes %s to answer, found %s; start the missing nodes"
                            .formatted(
                                    segment.answersNeeded(),
                                    segment.replicas(),
                                    nodesOf(SegmentRecovery.witnesses(told))));
        }
        SegmentRecovery found = SegmentRecovery.from(told, segment.answersNeeded());
        SealQuorum.Targets targets =
                SealTargets.withSpares(metadata.view(), segment, nodesOf(told), liveNodes.get());
        return SealQuorum.of(
                        links,
                        stored,
                        segment.state(),
                        found.count(),
                        found.source().node(),
                        targets,
                        work)
                .thenCompose(holders -> propose(found, holders))
                .thenApply(outcome -> warnIfIncomplete(outcome, found, told));
    }

    private Outcome warnIfIncomplete(
            Outcome outcome, SegmentRecovery found, List<SegmentRecovery.Answer> told) {
        if (outcome.isApplied() && !segment.isWholeAt(nodesOf(SegmentRecovery.healthy(told)))) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "{0} was sealed with the {1} entries that nodes {2} can read. Its other replicas are gone or damaged, so later entries may be lost",
                    stored,
                    Long.toString(found.count()),
                    nodesOf(told));
        }
        return outcome;
    }

    private CompletionStage<Outcome> propose(SegmentRecovery found, List<Replica> holders) {
        var seal =
                new MetadataCommand.SealReplicated(
                        stored.id(),
                        segment.epoch(),
                        found.source().storeId(),
                        found.count(),
                        found.cursor().within(segment.number(), found.count()),
                        next(),
                        holders);
        return store.sizeForSeal(metadata.view(), stored, found.count())
                .thenCompose(
                        size ->
                                metadata.propose(
                                        MetadataCommand.SealWithSize.of(seal, stored.id(), size)));
    }

    /** Needed only where nobody leads the topic. */
    private Optional<Placement> next() {
        ClusterMetadata view = metadata.view();
        return liveNodes.get().stream()
                .findFirst()
                .map(live -> ReplicaPlacement.next(view, topic, live, liveNodes.get()));
    }
}
