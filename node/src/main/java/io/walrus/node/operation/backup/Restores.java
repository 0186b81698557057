package io.walrus.node.operation.backup;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.OperationsCommand;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.ReplicaPlacement;
import io.walrus.metadata.RestoreCommand;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TopicKind;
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
import io.walrus.node.task.Failures;
import io.walrus.node.task.MaintainedPart;
import io.walrus.node.task.Stages;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.text.JsonText;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
        JsonObject step;
        MetadataCommand command;
        int partitions;
        boolean isCompacted;
        boolean hasTransactions;
        try {
            step = JsonText.parseObject(request);
            if ("reach".equals(step.getString("step"))) {
                return reach(
                        step.getJsonArray("keys").stream()
                                .map(key -> AttachedStores.check((String) key))
                                .toList());
            }
            command = commandOf(step, true);
            partitions = step.getInteger("partitions", 0);
            isCompacted = step.getBoolean("compacted", false);
            hasTransactions = step.getBoolean("transactions", false);
        } catch (RefusedException notNow) {
            throw notNow;
        } catch (RuntimeException invalid) {
            throw new RefusedException(
                    ErrorCode.BAD_REQUEST,
                    "expected a step of a restore as 'walrus restore' sends it, got: "
                            + String.valueOf(invalid.getMessage()).lines().findFirst().orElse(""));
        }
        String content =
                isCompacted ? "a compacted topic or merged segments" : "a backup with transactions";
        return isCompacted || hasTransactions
                ? upToDate()
                        .thenAccept(view -> checkLevel(content, view))
                        .thenCompose(checked -> perform(request, step, command, partitions))
                : perform(request, step, command, partitions);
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

    private CompletionStage<Void> perform(
            Buffer request, JsonObject step, MetadataCommand command, int partitions) {
        if (command instanceof OperationsCommand.BeginRestore) {
            checkLimit("the backup has", partitions);
            boolean isDryRun = step.getString("step").equals("check");
            return checkEmpty(request)
                    .thenCompose(
                            empty ->
                                    isDryRun
                                            ? requireApplied(
                                                    metadata.view().apply(command).outcome())
                                            : propose(command));
        }
        if (command instanceof RestoreCommand.BeginTopicRestore) {
            checkLimit(
                    "the cluster would have",
                    (long) TopicKind.countedIn(metadata.view()) + partitions);
        }
        return Upgrades.propose(metadata, command)
                .thenCompose(
                        outcome ->
                                command instanceof OperationsCommand.StagePartition
                                                && Upgrades.lacksLevel(outcome)
                                        // Level 8 can restore a lost segment too, only without the
                                        // mark.
                                        ? propose(commandOf(step, false))
                                        : requireApplied(outcome));
    }

    private void checkLimit(String subject, long partitions) {
        if (partitions > topicsMax) {
            throw new RefusedException(
                    ErrorCode.AT_LIMIT,
                    "%s %d partitions and this node's limit is %d; restart the nodes with a higher --topics-max"
                            .formatted(subject, partitions, topicsMax));
        }
    }

    private MetadataCommand commandOf(JsonObject step, boolean givesUp) {
        String backupId = step.getString("backup");
        return switch (step.getString("step")) {
            case "begin", "check" -> {
                JsonObject cluster = step.getJsonObject("cluster");
                yield new OperationsCommand.BeginRestore(
                        backupId,
                        cluster.getLong("version"),
                        cluster.getLong("epoch_floor"),
                        cluster.getInteger("replicas"),
                        PartitionSnapshot.rule(cluster.getString("retention")));
            }
            case "begin-topics" ->
                    new RestoreCommand.BeginTopicRestore(
                            backupId,
                            step.getJsonArray("topics").stream().map(String.class::cast).toList(),
                            step.getInteger("partitions"));
            case "abort" -> new RestoreCommand.AbortRestore(backupId);
            case "stage" -> {
                JsonObject snapshot = step.getJsonObject("snapshot");
                if (metadata.view().featureLevel() < FeatureLevel.SAFEGUARDS) {
                    PartitionSnapshot.downgrade(snapshot);
                }
                Placement next =
                        placement(
                                snapshot.getJsonObject("settings").getInteger("replicas"),
                                snapshot.getString("name"),
                                0);
                yield new OperationsCommand.StagePartition(
                        backupId,
                        PartitionSnapshot.read(
                                snapshot, next, givesUp, store.clock().latestMillis()));
            }
            case "attach" -> {
                PartitionCatalog catalog =
                        PartitionCatalog.decode(step.getBinary("catalog"))
                                .orElseThrow(
                                        () -> new IllegalArgumentException("a damaged catalog"));
                Placement next =
                        placement(
                                catalog.topic().replicas(),
                                catalog.topic().name(),
                                catalog.partition());
                yield new OperationsCommand.StagePartition(
                        backupId, AttachedPartition.of(catalog, step.getLong("id"), next));
            }
            case "finish" ->
                    new OperationsCommand.FinishRestore(
                            backupId,
                            step.getInteger("partitions"),
                            step.getInteger("lost_segments"));
            default ->
                    throw new IllegalArgumentException(
                            "the step must be check, begin, begin-topics, stage, reach, attach, finish or abort");
        };
    }

    /**
     * Restored topics keep their ids, and a deleted topic of this cluster may have had the same
     * name and id. So no member may have data left from it.
     */
    private CompletionStage<Void> checkEmpty(Buffer request) {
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
    public CompletionStage<Loaded> load(Piece load, boolean isForwarded) {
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

    private CompletionStage<Loaded> loadOnReplicas(Piece load) {
        Placement chosen = placement(load.replicas(), load.partition(), load.segment());
        return onAll(chosen.replicas(), () -> loadHere(load), node -> links.load(node, load))
                .thenApply(Loaded::combine);
    }

    /** LOAD must never write into a topic that is in use. */
    private static boolean isReserved(Piece load, ClusterMetadata view) {
        return view.restore()
                .filter(pending -> pending.reserves(load.topicId()))
                .filter(pending -> pending.reserves(Partition.of(load.partition()).storedName()))
                .isPresent();
    }

    private CompletionStage<Loaded> loadHere(Piece load) {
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
        Map<Integer, String> here = Map.of(self.nodeId(), self.storeId());
        // The snapshot has the size of a compacted segment, with the times of its whole range.
        return loaded.thenCompose(
                count ->
                        count < load.total() || generation > 0
                                ? CompletableFuture.completedStage(
                                        new Loaded(count, here, false, Optional.empty()))
                                : store.sizeForSeal(metadata.view(), segment, count)
                                        .thenApply(size -> new Loaded(count, here, true, size)));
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

    /**
     * The result of a LOAD on one or several replicas.
     *
     * @param holders the store of each replica, by node
     * @param isComplete whether the reply has a size, which only a complete segment that is not
     *     compacted has
     * @param size that size, if it is known
     */
    public record Loaded(
            long stored,
            Map<Integer, String> holders,
            boolean isComplete,
            Optional<SegmentSize> size) {

        /** The sender continues where the replica with the fewest entries ends. */
        static Loaded combine(List<Loaded> replicas) {
            var holders = new LinkedHashMap<Integer, String>();
            replicas.forEach(replica -> holders.putAll(replica.holders));
            Loaded shortest = Collections.min(replicas, Comparator.comparing(Loaded::stored));
            return new Loaded(shortest.stored, holders, shortest.isComplete, shortest.size);
        }

        public JsonObject toJson() {
            var replicas = new JsonArray();
            holders.forEach(
                    (node, store) -> replicas.add(JsonObject.of("node", node, "store", store)));
            JsonObject json = JsonObject.of("stored", stored, "holders", replicas);
            if (isComplete) {
                json.put("size", size.map(PartitionSnapshot::write).orElse(null));
            }
            return json;
        }

        static Loaded in(JsonObject json) {
            JsonObject holder = json.getJsonArray("holders").getJsonObject(0);
            long stored = json.getLong("stored");
            return new Loaded(
                    stored,
                    Map.of(holder.getInteger("node"), holder.getString("store")),
                    json.containsKey("size"),
                    Optional.ofNullable(json.getJsonObject("size"))
                            .map(size -> PartitionSnapshot.sizeIn(size, stored)));
        }
    }
}
