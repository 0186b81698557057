package io.walrus.node.routing;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.OperationsCommand;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.ReplicaPlacement;
import io.walrus.metadata.RestoreCommand;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.replica.RestoredSegments;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.StoredSegment;
import io.walrus.node.storage.StoredTopic;
import io.walrus.node.upgrade.Upgrades;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Answers RESTORE and LOAD. The node that the client talks to chooses the replicas and passes the
 * entries on to them. It keeps no state, so the client can continue on any other node. Any thread
 * may call; nothing blocks.
 */
final class Restores {

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final PeerLinks peers;
    private final Supplier<Set<Integer>> liveNodes;
    private final RestoredSegments segments;
    private final int topicsMax;

    Restores(
            LeaseHolder self,
            MetadataService metadata,
            SegmentStore store,
            PeerLinks peers,
            Supplier<Set<Integer>> liveNodes,
            int topicsMax) {
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.peers = peers;
        this.liveNodes = liveNodes;
        this.topicsMax = topicsMax;
        this.segments = new RestoredSegments(store.replicas());
    }

    /**
     * @param isForwarded whether another node asks only whether this one is empty
     */
    CompletionStage<Reply> step(BackupCommand.Restore request, boolean isForwarded) {
        if (isForwarded) {
            return checkEmptyHere();
        }
        JsonObject step;
        MetadataCommand command;
        int partitions;
        try {
            step = new JsonObject(request.step());
            command = commandOf(step, true);
            partitions = step.getInteger("partitions", 0);
        } catch (RefusedException notNow) {
            throw notNow;
        } catch (RuntimeException invalid) {
            throw new RefusedException(
                    ErrorCode.BAD_REQUEST,
                    "expected a step of a restore as 'walrus restore' sends it, got: "
                            + String.valueOf(invalid.getMessage()).lines().findFirst().orElse(""));
        }
        if (command instanceof OperationsCommand.BeginRestore) {
            checkLimit("the backup has", partitions);
            return begin(request, command);
        }
        if (command instanceof RestoreCommand.BeginTopicRestore) {
            checkLimit(
                    "the cluster would have", (long) metadata.view().topics().size() + partitions);
        }
        return Upgrades.propose(metadata, command)
                .thenCompose(
                        outcome ->
                                command instanceof OperationsCommand.StagePartition
                                                && Upgrades.lacksLevel(outcome)
                                        // Level 8 can restore a lost segment too, only without the
                                        // mark.
                                        ? propose(commandOf(step, false))
                                        : CompletableFuture.completedStage(replyTo(outcome)));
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
            case "begin" -> {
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
                Placement next =
                        placement(
                                snapshot.getJsonObject("settings").getInteger("replicas"),
                                snapshot.getString("name"),
                                0);
                yield new OperationsCommand.StagePartition(
                        backupId, PartitionSnapshot.read(snapshot, next, givesUp));
            }
            case "finish" ->
                    new OperationsCommand.FinishRestore(
                            backupId,
                            step.getInteger("partitions"),
                            step.getInteger("lost_segments"));
            default ->
                    throw new IllegalArgumentException(
                            "the step must be begin, begin-topics, stage, finish or abort");
        };
    }

    /**
     * Restored topics keep their ids, and a deleted topic of this cluster may have had the same
     * name and id. So no member may have data left from it.
     */
    private CompletionStage<Reply> begin(BackupCommand.Restore request, MetadataCommand command) {
        return upToDate()
                .thenCompose(
                        view -> {
                            if (view.restore().isPresent() || !view.topics().isEmpty()) {
                                return propose(command);
                            }
                            return onAll(
                                            List.copyOf(view.nodes().keySet()),
                                            request,
                                            this::checkEmptyHere)
                                    .thenCompose(empty -> propose(command));
                        });
    }

    private CompletionStage<Reply> checkEmptyHere() {
        return store.onWorker(store::topics)
                .thenApply(
                        held ->
                                held.isEmpty()
                                        ? Reply.ok()
                                        : new Reply.Err(
                                                ErrorCode.NO_LEADER,
                                                "it still has data of the topic %s; try again once that is removed"
                                                        .formatted(held.iterator().next())));
    }

    private CompletionStage<Reply> propose(MetadataCommand command) {
        return Upgrades.propose(metadata, command).thenApply(Restores::replyTo);
    }

    private static Reply replyTo(Outcome outcome) {
        return outcome.isApplied()
                ? Reply.ok()
                : Refusals.ofNewFeature(outcome, "it is safe to repeat the request");
    }

    /**
     * @param isForwarded whether another node has chosen this one as a replica
     */
    CompletionStage<Reply> load(BackupCommand.Load load, boolean isForwarded) {
        ClusterMetadata known = metadata.view();
        return (isReserved(load, known) ? CompletableFuture.completedStage(known) : upToDate())
                .thenCompose(
                        view -> {
                            if (!isReserved(load, view)) {
                                throw new RefusedException(
                                        ErrorCode.BAD_REQUEST,
                                        "LOAD requires a restore in progress, and there is none for %s with id %d"
                                                .formatted(load.partition(), load.topicId()));
                            }
                            return isForwarded
                                    ? loadHere(load)
                                    : onAll(
                                                    placement(
                                                                    load.replicas(),
                                                                    load.partition(),
                                                                    load.segment())
                                                            .replicas(),
                                                    load,
                                                    () -> loadHere(load))
                                            .thenApply(Restores::combine);
                        });
    }

    /** LOAD must never write into a topic that is in use. */
    private static boolean isReserved(BackupCommand.Load load, ClusterMetadata view) {
        return view.restore()
                .filter(pending -> pending.reserves(load.topicId()))
                .filter(pending -> pending.reserves(ClientRequests.storedName(load.partition())))
                .isPresent();
    }

    private CompletionStage<Reply> loadHere(BackupCommand.Load load) {
        StoredSegment segment =
                new StoredTopic(ClientRequests.storedName(load.partition()), load.topicId())
                        .segment(load.segment());
        CompletionStage<Long> loaded;
        try {
            loaded = segments.load(segment, load.total(), load.offset(), load.entries());
        } catch (IllegalArgumentException invalid) {
            throw new RefusedException(ErrorCode.BAD_REQUEST, String.valueOf(invalid.getMessage()));
        }
        return loaded.thenCompose(
                        count -> {
                            var json =
                                    new JsonObject()
                                            .put("stored", count)
                                            .put(
                                                    "holders",
                                                    JsonArray.of(
                                                            new JsonObject()
                                                                    .put("node", self.nodeId())
                                                                    .put("store", self.storeId())));
                            return count < load.total()
                                    ? CompletableFuture.completedStage(json)
                                    : store.sizeForSeal(metadata.view(), segment, count)
                                            .thenApply(
                                                    size ->
                                                            json.put(
                                                                    "size",
                                                                    size.map(
                                                                                    PartitionSnapshot
                                                                                            ::write)
                                                                            .orElse(null)));
                        })
                .thenApply(json -> new Reply.Json(json.encode()));
    }

    /** The sender continues where the replica with the fewest entries ends. */
    private static Reply combine(List<Reply> replies) {
        List<JsonObject> all =
                replies.stream().map(reply -> new JsonObject(((Reply.Json) reply).text())).toList();
        var holders = new JsonArray();
        all.forEach(one -> holders.addAll(one.getJsonArray("holders")));
        JsonObject shortest =
                Collections.min(all, Comparator.comparing(one -> one.getLong("stored")));
        return new Reply.Json(shortest.put("holders", holders).encode());
    }

    /** Every node makes the same choice while the same nodes are live, so a restore can resume. */
    private Placement placement(int replicas, String partition, int segment) {
        Set<Integer> live = liveNodes.get();
        if (live.isEmpty()) {
            throw new RefusedException(ErrorCode.NO_LEADER, "no node is live yet; try again");
        }
        return ReplicaPlacement.restored(
                metadata.view(), replicas, live, partition.hashCode() + segment);
    }

    /** Runs a request on each of the nodes, and fails if any of them refuses it. */
    private CompletionStage<List<Reply>> onAll(
            List<Integer> nodes, Command request, Supplier<CompletionStage<Reply>> here) {
        List<CompletableFuture<Reply>> replies =
                nodes.stream()
                        .map(
                                node ->
                                        (node == self.nodeId() ? here.get() : ask(node, request))
                                                .thenApply(reply -> requireSuccess(node, reply))
                                                .toCompletableFuture())
                        .toList();
        return CompletableFuture.allOf(replies.toArray(CompletableFuture[]::new))
                .thenApply(all -> replies.stream().map(CompletableFuture::join).toList());
    }

    private CompletionStage<Reply> ask(int node, Command request) {
        return metadata.view()
                .node(node)
                .map(member -> peers.askNode(member, request).toCompletionStage())
                .orElseGet(
                        () ->
                                CompletableFuture.completedStage(
                                        new Reply.Err(
                                                ErrorCode.NO_LEADER,
                                                "it has left the cluster; try again")));
    }

    private static Reply requireSuccess(int node, Reply reply) {
        if (reply instanceof Reply.Err err) {
            throw new RefusedException(err.code(), "node %d: %s".formatted(node, err.message()));
        }
        return reply;
    }

    private CompletionStage<ClusterMetadata> upToDate() {
        return metadata.catchUp()
                .thenApply(
                        isUpToDate -> {
                            if (!isUpToDate) {
                                throw new RefusedException(Refusals.unreachable());
                            }
                            return metadata.view();
                        });
    }
}
