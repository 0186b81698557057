package io.walrus.node.backup;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.PendingRestore;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.cursor.SharedCursors;
import io.walrus.node.read.SegmentReader;
import io.walrus.node.read.TopicOffsets;
import io.walrus.node.replica.ReplicaRequests;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.StoredSegment;
import io.walrus.node.storage.StoredTopic;
import io.walrus.node.task.SharedRounds;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.EntriesDigest;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Reads a cluster for a backup, and changes nothing. Any thread may call; nothing blocks. */
public final class BackupReads {

    private static final int PAGE_PARTITIONS_MAX = 2_000;
    private static final int DIGEST_READ_BYTES = 256 << 10;

    private final MetadataService metadata;
    private final SegmentReader reads;
    private final SharedCursors cursors;
    private final ReplicaRequests replicas;
    private final SharedRounds<Boolean> catchUps;

    public BackupReads(
            MetadataService metadata,
            SegmentReader reads,
            SharedCursors cursors,
            ReplicaRequests replicas) {

        this.metadata = metadata;
        this.reads = reads;
        this.cursors = cursors;
        this.replicas = replicas;
        this.catchUps = new SharedRounds<>(metadata::catchUp);
    }

    /** Answers CATALOG with a page of the partitions. */
    public static CompletionStage<Reply> catalog(
            MetadataService metadata, BackupCommand.Catalog request) {
        return metadata.catchUp()
                .thenApply(
                        isUpToDate ->
                                isUpToDate
                                        ? catalog(metadata.view(), request.afterId())
                                        : Refusals.unreachable());
    }

    private static Reply catalog(ClusterMetadata view, long afterId) {
        var page = new JsonArray();
        view.topics().values().stream()
                .filter(topic -> topic.id() > afterId)
                .sorted(Comparator.comparingLong(TopicMetadata::id))
                .limit(PAGE_PARTITIONS_MAX)
                .forEach(
                        topic ->
                                page.add(
                                        new JsonObject()
                                                .put("name", topic.name())
                                                .put("id", topic.id())
                                                .put("internal", topic.isInternal())));
        var cluster =
                new JsonObject()
                        .put("id", view.clusterId())
                        .put("version", view.version())
                        .put("epoch_floor", view.epochFloor())
                        .put("replicas", view.replicationFactor())
                        .put("retention", view.retention().word());
        var json = new JsonObject().put("cluster", cluster).put("partitions", page);
        json.putNull("restoring_topics");
        view.restore().ifPresent(pending -> describe(pending, json));
        return new Reply.Json(json.encode());
    }

    /** Only a restore of the whole cluster is {@code restoring}, which stops a backup. */
    private static void describe(PendingRestore pending, JsonObject catalog) {
        if (pending.reservation().isEmpty()) {
            catalog.put("restoring", pending.backupId());
            return;
        }
        PendingRestore.Reservation reserved = pending.reservation().get();
        catalog.put(
                "restoring_topics",
                new JsonObject()
                        .put("backup", pending.backupId())
                        .put("topics", new JsonArray(reserved.topics()))
                        .put("first_id", reserved.firstId()));
    }

    /**
     * Answers SNAPSHOT on the partition's leader. It catches up first, because named cursors may
     * have been committed on other nodes.
     */
    public CompletionStage<Reply> snapshot(StoredTopic topic) {
        return catchUps.next()
                .thenCompose(
                        isUpToDate ->
                                isUpToDate
                                        ? describe(topic)
                                        : CompletableFuture.failedStage(
                                                new RefusedException(Refusals.unreachable())));
    }

    /** Reads the cursors before the end, so that none of them is beyond it. */
    private CompletionStage<Reply> describe(StoredTopic stored) {
        ClusterMetadata view = metadata.view();
        TopicMetadata topic =
                stored.knownIn(view)
                        .orElseThrow(
                                () -> new RefusedException(Reply.Err.unknownTopic(stored.name())));
        Optional<SegmentMetadata> open = topic.openSegment();
        if (open.isEmpty()
                || topic.segments().stream()
                        .anyMatch(
                                one -> one.state() == SegmentState.SEALING && !one.isLost(view))) {
            cursors.hurryRecovery(topic);
            throw TopicOffsets.unknown(view, topic);
        }
        return cursors.position(stored)
                .exceptionallyCompose(
                        failure ->
                                Refusals.of(failure).code() == ErrorCode.GONE
                                        ? CompletableFuture.completedStage(topic.cursor())
                                        : CompletableFuture.failedStage(failure))
                .thenCompose(
                        cursor ->
                                reads.endHere(stored.segment(open.get().number()), open.get())
                                        .thenApply(
                                                count ->
                                                        new Reply.Json(
                                                                PartitionSnapshot.write(
                                                                                view, topic, cursor,
                                                                                count)
                                                                        .encode())));
    }

    /** Answers DUMP from any replica. It fails at a hole, which a backup cannot represent. */
    public CompletionStage<Reply> dump(
            StoredSegment segment, BackupCommand.Dump dump, boolean isForwarded) {
        return reads.ask(
                segment,
                dump,
                isForwarded,
                Reply.empty(),
                () -> read(segment, dump.offset(), dump.maxBytes()).thenApply(batch -> batch));
    }

    /** Answers DIGEST from any replica. */
    public CompletionStage<Reply> digest(
            StoredSegment segment, BackupCommand.Digest range, boolean isForwarded) {
        return reads.ask(
                segment,
                range,
                isForwarded,
                digestReply(new EntriesDigest()),
                () -> digest(segment, range.offset(), range.count(), new EntriesDigest()));
    }

    /** Holds one read in memory at a time. */
    private CompletionStage<Reply> digest(
            StoredSegment segment, long offset, int count, EntriesDigest digest) {
        return read(segment, offset, DIGEST_READ_BYTES)
                .thenCompose(
                        batch -> {
                            int read = Math.min(count, batch.entries().size());
                            batch.entries().subList(0, read).forEach(digest::add);
                            return read == count
                                    ? CompletableFuture.completedStage(digestReply(digest))
                                    : digest(segment, batch.nextOffset(), count - read, digest);
                        });
    }

    private static Reply digestReply(EntriesDigest digest) {
        return new Reply.Json(JsonObject.of("sha256", digest.finish()).encode());
    }

    private CompletionStage<Reply.Batch> read(StoredSegment segment, long offset, int bytesMax) {
        return replicas.raw(segment, offset, bytesMax)
                .thenApply(
                        found -> {
                            if (found instanceof Reply.Batch batch) {
                                return batch;
                            }
                            throw Reason.PEER_UNAVAILABLE.refusal(
                                    "entry %d of %s is not on this replica; try again"
                                            .formatted(offset, segment));
                        });
    }
}
