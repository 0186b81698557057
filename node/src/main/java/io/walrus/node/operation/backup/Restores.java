package io.walrus.node.operation.backup;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.JsonDocument.NullableKey;
import io.walrus.internal.JsonDocument.UnknownKeys;
import io.walrus.internal.backup.ClusterSettings;
import io.walrus.internal.backup.LoadReply;
import io.walrus.internal.backup.RestoreRequest;
import io.walrus.internal.backup.RestoreStep;
import io.walrus.internal.backup.SavedPartition;
import io.walrus.internal.backup.SavedSegment;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.KeyMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.OperationsCommand;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.ReplicaPlacement;
import io.walrus.metadata.RestoreCommand;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.operation.upgrade.Upgrades;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.segment.Deletions;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.segment.replica.RestoredSegments;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.remote.AttachedStores;
import io.walrus.node.storage.remote.ObjectKey;
import io.walrus.node.storage.remote.PartitionCatalog;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.node.storage.remote.StagedObjects;
import io.walrus.node.task.Failures;
import io.walrus.node.task.MaintainedPart;
import io.walrus.node.task.Stages;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Answers RESTORE and the forms of LOAD. The node that the client talks to chooses the replicas and
 * passes the entries on to them. It keeps no state, so the client can continue on any other node.
 * Any thread may call; nothing blocks.
 */
public final class Restores implements MaintainedPart {

    /** Entries of a segment that has {@code total} offsets, from {@code offset} on. */
    public record Piece(
            String partition,
            long topicId,
            int replicas,
            int segment,
            long generation,
            boolean compresses,
            long total,
            long offset,
            List<Buffer> entries) {}

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final Deletions deletions;
    private final BackupLinks links;
    private final Supplier<Set<Integer>> liveNodes;
    private final RestoredSegments segments;
    private final int topicsMax;

    public Restores(
            LeaseHolder self,
            MetadataService metadata,
            SegmentStore store,
            Deletions deletions,
            PeerLinks peers,
            Supplier<Set<Integer>> liveNodes,
            int topicsMax) {
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.deletions = deletions;
        this.links = new BackupLinks(metadata, peers);
        this.liveNodes = liveNodes;
        this.topicsMax = topicsMax;
        this.segments = new RestoredSegments(store);
    }

    /** Forgets the unfinished segments once no restore is in progress. */
    @Override
    public void onChange(ViewChange change) {
        if (metadata.view().restore().isEmpty()) {
            segments.forgetUnfinished();
        }
    }

    /**
     * Answers RESTORE.
     *
     * @param isForwarded whether another node asks only whether this one is empty
     */
    public CompletionStage<Void> step(Buffer request, boolean isForwarded) {
        if (isForwarded) {
            return checkEmptyHere();
        }
        RestoreRequest parsed;
        MetadataCommand command;
        try {
            parsed = RestoreRequest.parse(request);
            if (parsed.step() instanceof RestoreStep.Reach reach) {
                return reach(reach.keys().stream().map(AttachedStores::check).toList());
            }
            command = commandOf(parsed, true);
        } catch (RefusedException notNow) {
            throw notNow;
        } catch (RuntimeException invalid) {
            throw new RefusedException(
                    ErrorCode.BAD_REQUEST,
                    "expected a step of a restore as 'walrus restore' sends it, got: "
                            + String.valueOf(invalid.getMessage()).lines().findFirst().orElse(""));
        }
        // A restore command from before 0.7.0 passes this level on without checking it.
        if (parsed.step() instanceof RestoreStep.Stage stage
                && stage.snapshot().featureLevel() > metadata.view().featureLevel()) {
            SavedPartition saved = stage.snapshot();
            return upToDate()
                    .thenAccept(view -> checkLevel(saved.name(), saved.featureLevel(), view))
                    .thenCompose(checked -> perform(parsed, command));
        }
        RestoreStep.Features features = parsed.step().features();
        String content =
                features.isCompacted()
                        ? "a compacted topic or merged segments"
                        : "a backup with transactions";
        return features.isCompacted() || features.hasTransactions()
                ? upToDate()
                        .thenAccept(view -> checkLevel(content, view))
                        .thenCompose(checked -> perform(parsed, command))
                : perform(parsed, command);
    }

    /** Checks that the cluster may attach these objects, and that this node sees their stores. */
    private CompletionStage<Void> reach(List<ObjectKey> keys) {
        return upToDate()
                .thenAccept(
                        view ->
                                checkLevel(
                                        "topics from an object store",
                                        FeatureLevel.OWNERSHIP,
                                        view))
                .thenCompose(
                        checked ->
                                store.remote()
                                        .call(
                                                RemoteStore.Lane.READS,
                                                AttachedStores.markersOf(keys))
                                        .exceptionallyCompose(this::unreadable))
                .thenAccept(reached -> {});
    }

    private <T> CompletionStage<T> unreadable(Throwable failure) {
        return Refusals.failed(
                ErrorCode.BAD_REQUEST,
                "every node must be able to read the location, but node %d cannot: %s"
                        .formatted(self.nodeId(), Failures.describe(failure)));
    }

    private static void checkLevel(String content, ClusterMetadata view) {
        checkLevel(content, FeatureLevel.RECOVERY, view);
    }

    private static void checkLevel(String content, int level, ClusterMetadata view) {
        if (view.featureLevel() < level) {
            throw new RefusedException(
                    ErrorCode.UNSUPPORTED,
                    "restoring %s requires feature level %d, but the cluster is at level %d; run 'walrus cluster upgrade' first"
                            .formatted(content, level, view.featureLevel()));
        }
    }

    private CompletionStage<Void> perform(RestoreRequest request, MetadataCommand command) {
        if (request.step() instanceof RestoreStep.Check check) {
            return checkMayBegin(check.begin(), request)
                    .thenCompose(empty -> requireApplied(metadata.view().apply(command).outcome()));
        }
        if (request.step() instanceof RestoreStep.Begin begin) {
            return checkMayBegin(begin, request).thenCompose(empty -> propose(command));
        }
        if (request.step() instanceof RestoreStep.BeginTopics begin) {
            checkLimit(
                    "the cluster would have",
                    (long) TopicKind.countedIn(metadata.view()) + begin.partitions());
        }
        if (command instanceof OperationsCommand.StagePartition stage
                && stage.partition().hasAttachedSegments()) {
            return propose(stage).thenCompose(staged -> requireUndeleted(stage.partition()));
        }
        return Upgrades.propose(metadata, command)
                .thenCompose(
                        outcome ->
                                command instanceof OperationsCommand.StagePartition
                                                && Upgrades.lacksLevel(outcome)
                                        // Level 8 can restore a lost segment too, only without the
                                        // mark.
                                        ? propose(commandOf(request, false))
                                        : requireApplied(outcome));
    }

    private CompletionStage<Void> checkMayBegin(RestoreStep.Begin begin, RestoreRequest request) {
        begin.partitions().ifPresent(count -> checkLimit("the backup has", count));
        return checkEmpty(request);
    }

    private CompletionStage<Void> requireUndeleted(TopicMetadata staged) {
        return upToDate()
                .thenCompose(
                        view ->
                                StagedObjects.findDeleted(store.remote(), view, staged)
                                        .exceptionallyCompose(this::unreadable))
                .thenAccept(deleted -> deleted.ifPresent(Restores::refuseDeleted));
    }

    private static void refuseDeleted(String key) {
        throw new RefusedException(
                ErrorCode.BAD_REQUEST,
                "the object %s is missing, or this cluster has begun to delete it; wait a minute and attach what is left, or restore a backup"
                        .formatted(key));
    }

    private void checkLimit(String subject, long partitions) {
        if (partitions > topicsMax) {
            throw new RefusedException(
                    ErrorCode.AT_LIMIT,
                    "%s %d partitions and this node's limit is %d; restart the nodes with a higher --topics-max"
                            .formatted(subject, partitions, topicsMax));
        }
    }

    private MetadataCommand commandOf(RestoreRequest request, boolean givesUp) {
        String id = request.backup();
        RestoreStep step =
                request.step() instanceof RestoreStep.Check check ? check.begin() : request.step();
        return switch (step) {
            case RestoreStep.Begin begin -> {
                ClusterSettings cluster = begin.cluster();
                yield new OperationsCommand.BeginRestore(
                        id,
                        cluster.version(),
                        cluster.epochFloor(),
                        cluster.replicas(),
                        PartitionSnapshot.rule(cluster.retention()));
            }
            case RestoreStep.BeginTopics begin ->
                    new RestoreCommand.BeginTopicRestore(id, begin.topics(), begin.partitions());
            case RestoreStep.Stage stage ->
                    new OperationsCommand.StagePartition(id, restored(stage.snapshot(), givesUp));
            case RestoreStep.Attach attach ->
                    new OperationsCommand.StagePartition(id, attached(attach));
            case RestoreStep.Finish finish ->
                    new OperationsCommand.FinishRestore(
                            id, finish.partitions(), finish.lostSegments());
            case RestoreStep.Abort _ -> new RestoreCommand.AbortRestore(id);
            default -> throw new IllegalStateException(step + " does not change the metadata");
        };
    }

    private TopicMetadata restored(SavedPartition saved, boolean givesUp) {
        Placement next = placement(saved.settings().replicas(), saved.name(), 0);
        boolean hasSafeguards = metadata.view().featureLevel() >= FeatureLevel.SAFEGUARDS;
        return PartitionSnapshot.read(
                saved,
                new PartitionSnapshot.Target(
                        next,
                        givesUp,
                        hasSafeguards,
                        recordsGrowth(),
                        store.clock().latestMillis()));
    }

    private boolean recordsGrowth() {
        return metadata.view().featureLevel() >= FeatureLevel.INTEGRITY;
    }

    private TopicMetadata attached(RestoreStep.Attach step) {
        PartitionCatalog catalog =
                PartitionCatalog.decode(step.catalogBytes())
                        .orElseThrow(() -> new IllegalArgumentException("a damaged catalog"));
        Placement next =
                placement(catalog.topic().replicas(), catalog.topic().name(), catalog.partition());
        TopicMetadata partition = AttachedPartition.of(catalog, step.id(), next);
        return recordsGrowth()
                ? partition.withKeys(
                        KeyMetadata.of(catalog.growthEnds()).cutAt(catalog.endOffset()))
                : partition;
    }

    /**
     * Restored topics keep their ids, and a deleted topic of this cluster may have had the same
     * name and id. So no member may have data left from it.
     */
    private CompletionStage<Void> checkEmpty(RestoreRequest request) {
        return upToDate()
                .thenCompose(
                        view -> {
                            if (view.restore().isPresent() || !view.topics().isEmpty()) {
                                return CompletableFuture.completedStage(null);
                            }
                            return onAll(
                                            List.copyOf(view.nodes().keySet()),
                                            this::checkEmptyHere,
                                            node -> links.checkEmpty(node, request))
                                    .thenAccept(empty -> {});
                        });
    }

    private CompletionStage<Void> checkEmptyHere() {
        return store.onWorker(store::topics)
                .thenAccept(
                        held -> {
                            if (!held.isEmpty()) {
                                throw Reason.STALE_VIEW.refusal(
                                        "it still has data of the topic %s; try again once that is removed"
                                                .formatted(held.iterator().next()));
                            }
                            // The queue also names segments that were never on this node.
                            if (!deletions.isIdle()) {
                                throw Reason.STALE_VIEW.refusal(
                                        "it is still deleting topics; try again in a moment");
                            }
                        });
    }

    private CompletionStage<Void> propose(MetadataCommand command) {
        return Upgrades.propose(metadata, command).thenCompose(Restores::requireApplied);
    }

    private static CompletionStage<Void> requireApplied(Outcome outcome) {
        return outcome.isApplied()
                ? CompletableFuture.completedStage(null)
                : Refusals.failed(
                        Refusals.ofNewFeature(outcome, "it is safe to repeat the request"));
    }

    /**
     * Answers LOAD, LOADX and LOADP.
     *
     * @param isForwarded whether another node has chosen this one as a replica
     */
    public CompletionStage<LoadReply> load(Piece load, boolean isForwarded) {
        ClusterMetadata known = metadata.view();
        return (isReserved(load, known) ? CompletableFuture.completedStage(known) : upToDate())
                .thenAccept(view -> check(load, view))
                .thenCompose(checked -> isForwarded ? loadHere(load) : loadOnReplicas(load));
    }

    private static void check(Piece load, ClusterMetadata view) {
        if (!isReserved(load, view)) {
            throw new RefusedException(
                    ErrorCode.BAD_REQUEST,
                    "LOAD requires a restore in progress, and there is none for %s with id %d"
                            .formatted(load.partition(), load.topicId()));
        }
        if (load.generation() > 0) {
            checkLevel("a compacted topic or merged segments", view);
        } else if (load.compresses()) {
            checkLevel("a compressed segment", view);
        }
    }

    private CompletionStage<LoadReply> loadOnReplicas(Piece load) {
        Placement chosen = placement(load.replicas(), load.partition(), load.segment());
        return onAll(chosen.replicas(), () -> loadHere(load), node -> links.load(node, load))
                .thenApply(Restores::combine);
    }

    /** The sender continues where the replica with the fewest entries ends. */
    private static LoadReply combine(List<LoadReply> replicas) {
        LoadReply shortest = Collections.min(replicas, Comparator.comparingLong(LoadReply::stored));
        return new LoadReply(
                shortest.stored(),
                replicas.stream().flatMap(replica -> replica.holders().stream()).toList(),
                shortest.size());
    }

    /** LOAD must never write into a topic that is in use. */
    private static boolean isReserved(Piece load, ClusterMetadata view) {
        return view.restore()
                .filter(pending -> pending.reserves(load.topicId()))
                .filter(pending -> pending.reserves(Partition.of(load.partition()).storedName()))
                .isPresent();
    }

    private CompletionStage<LoadReply> loadHere(Piece load) {
        long generation = load.generation();
        StoredSegment segment =
                new StoredTopic(Partition.of(load.partition()).storedName(), load.topicId())
                        .segment(load.segment())
                        .withGeneration(generation);
        CompletionStage<Long> loaded;
        try {
            loaded =
                    segments.load(
                            segment,
                            load.compresses(),
                            load.total(),
                            load.offset(),
                            load.entries());
        } catch (IllegalArgumentException invalid) {
            throw new RefusedException(ErrorCode.BAD_REQUEST, String.valueOf(invalid.getMessage()));
        }
        return loaded.thenCompose(count -> replyTo(load, segment, count));
    }

    private CompletionStage<LoadReply> replyTo(Piece load, StoredSegment segment, long count) {
        var here =
                List.of(new SavedSegment.Holder(self.nodeId(), self.storeId(), UnknownKeys.NONE));
        // The snapshot has the size of a compacted segment, with the times of its whole range.
        if (count < load.total() || load.generation() > 0) {
            return CompletableFuture.completedStage(
                    new LoadReply(count, here, NullableKey.missing()));
        }
        return store.sizeForSeal(metadata.view(), segment, count)
                .thenApply(size -> size.map(PartitionSnapshot::write))
                .thenApply(size -> new LoadReply(count, here, NullableKey.of(size)));
    }

    /** Every node makes the same choice while the same nodes are live, so a restore can resume. */
    private Placement placement(int replicas, String partition, int segment) {
        Set<Integer> live = liveNodes.get();
        if (live.isEmpty()) {
            throw Reason.NO_LIVE_NODE.refusal("no node is live yet; try again");
        }
        return ReplicaPlacement.restored(
                metadata.view(), replicas, live, partition.hashCode() + segment);
    }

    /** Runs a request on each of the nodes, and fails if any of them refuses it. */
    private <T> CompletionStage<List<T>> onAll(
            List<Integer> nodes,
            Supplier<CompletionStage<T>> here,
            Function<Integer, CompletionStage<T>> there) {
        var results = new ArrayList<CompletionStage<T>>();
        for (int node : nodes) {
            CompletionStage<T> result = node == self.nodeId() ? here.get() : there.apply(node);
            results.add(
                    result.exceptionallyCompose(
                            failure -> refusedBy(node, Refusals.from(failure))));
        }
        return Stages.all(results);
    }

    private static <T> CompletionStage<T> refusedBy(int node, RefusedException refusal) {
        return CompletableFuture.failedStage(refusal.ofNode(node));
    }

    private CompletionStage<ClusterMetadata> upToDate() {
        return Refusals.caughtUp(metadata).thenApply(current -> metadata.view());
    }
}
