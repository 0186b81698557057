package io.walrus.node.operation.backup;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.PendingRestore;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.append.PartitionTransactions;
import io.walrus.node.operation.append.PartitionTransactions.Cut;
import io.walrus.node.operation.cursor.NamedCursors;
import io.walrus.node.operation.cursor.SharedCursors;
import io.walrus.node.operation.read.PeerQuestion;
import io.walrus.node.operation.read.SegmentReader;
import io.walrus.node.operation.read.TopicOffsets;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.read.SegmentReads;
import io.walrus.node.task.SharedRounds;
import io.walrus.protocol.EntriesDigest;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Reads a cluster for a backup, and changes nothing. Any thread may call; nothing blocks. */
public final class BackupReads {

    /** Entries as a backup stores them, and the offset after them. */
    public record Dumped(List<Buffer> entries, long nextOffset) {}

    private static final int PAGE_PARTITIONS_MAX = 2_000;
    private static final int DIGEST_READ_BYTES = 256 << 10;
    private static final int DIGEST_ENTRIES_MAX = 1_000_000;

    private final MetadataService metadata;
    private final SegmentReader reads;
    private final SharedCursors cursors;
    private final NamedCursors named;
    private final SegmentReads local;
    private final PartitionTransactions transactions;
    private final SharedRounds<Boolean> catchUps;

    public BackupReads(
            MetadataService metadata,
            SegmentReader reads,
            SharedCursors cursors,
            NamedCursors named,
            SegmentReads local,
            PartitionTransactions transactions) {
        this.metadata = metadata;
        this.reads = reads;
        this.cursors = cursors;
        this.named = named;
        this.local = local;
        this.transactions = transactions;
        this.catchUps = new SharedRounds<>(metadata::catchUp);
    }

    /**
     * Answers CATALOG with a page of the partitions. Named cursors are backed up with their own
     * topics.
     */
    public CompletionStage<JsonObject> catalog(long afterId) {
        return metadata.catchUp()
                .thenApply(
                        isUpToDate -> {
                            if (!isUpToDate) {
                                throw new RefusedException(Refusals.unreachable());
                            }
                            return catalog(metadata.view(), afterId);
                        });
    }

    private static JsonObject catalog(ClusterMetadata view, long afterId) {
        var page = new JsonArray();
        view.topics().values().stream()
                .filter(topic -> topic.id() > afterId && topic.kind() != TopicKind.CURSORS)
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
        if (hasCoordinators(view)) {
            cluster.put("transactions", true);
        }
        var json = new JsonObject().put("cluster", cluster).put("partitions", page);
        json.put("compression", view.featureLevel() >= FeatureLevel.SAFEGUARDS);
        json.putNull("restoring_topics");
        view.restore().ifPresent(pending -> describe(pending, json));
        return json;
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
     * Answers SNAPSHOT and SNAPX on the partition's leader. It catches up first, because named
     * cursors may have been committed on other nodes.
     */
    public CompletionStage<JsonObject> snapshot(StoredTopic topic, boolean isExtended) {
        return catchUps.next()
                .thenCompose(
                        isUpToDate ->
                                isUpToDate
                                        ? namedCursors(topic)
                                        : Refusals.failed(Refusals.unreachable()))
                .thenCompose(positions -> describe(topic, positions, isExtended));
    }

    /** If a coordinator's state is lost, the checkpoints are all that remains. */
    private CompletionStage<Map<String, CursorPosition>> namedCursors(StoredTopic stored) {
        TopicMetadata topic = require(stored, metadata.view());
        return named.positions(topic)
                .exceptionallyCompose(
                        failure ->
                                Refusals.of(failure).code() == ErrorCode.GONE
                                        ? CompletableFuture.completedStage(topic.namedCursors())
                                        : CompletableFuture.failedStage(failure));
    }

    /** Reads the cursors before the end, so that none of them is beyond it. */
    private CompletionStage<JsonObject> describe(
            StoredTopic stored, Map<String, CursorPosition> positions, boolean isExtended) {
        ClusterMetadata view = metadata.view();
        TopicMetadata topic = require(stored, view);
        if (!isExtended && topic.segments().stream().anyMatch(one -> one.generation() > 0)) {
            throw new RefusedException(
                    ErrorCode.UNSUPPORTED,
                    "the topic %s is compacted or has merged segments, which this version of 'walrus backup' cannot store; run the backup with the nodes' version of walrus"
                            .formatted(topic.topicName()));
        }
        if (topic.openSegment().isEmpty()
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
                                cut(topic, isExtended)
                                        .thenApply(
                                                cut ->
                                                        PartitionSnapshot.write(
                                                                view, cut, cursor, positions)));
    }

    /**
     * Looks for transactions after it has read the end, because the first one may just have begun.
     */
    private CompletionStage<Cut> cut(TopicMetadata topic, boolean isExtended) {
        StoredTopic stored = StoredTopic.of(topic);
        SegmentMetadata open = topic.lastSegment();
        return reads.endHere(stored.segment(open.number()), open)
                .thenCompose(
                        count -> {
                            ClusterMetadata view = metadata.view();
                            boolean isTransactional =
                                    stored.knownIn(view).orElse(topic).transactions().isPresent();
                            if (!isExtended && (isTransactional || hasCoordinators(view))) {
                                throw new RefusedException(
                                        ErrorCode.UNSUPPORTED,
                                        "the cluster uses transactions, which this version of 'walrus backup' cannot store; run the backup with the nodes' version of walrus");
                            }
                            return isTransactional
                                    ? transactions.cut(topic)
                                    : CompletableFuture.completedStage(
                                            new Cut(topic, count, Optional.empty()));
                        });
    }

    private static boolean hasCoordinators(ClusterMetadata view) {
        return view.topic(TopicKind.TRANSACTIONS_TOPIC).isPresent();
    }

    /** Reads entries from any replica. The result is empty at the end of the segment. */
    public CompletionStage<Optional<Dumped>> dump(
            StoredSegment segment, long offset, int bytesMax, boolean isForwarded) {
        return ask(
                segment,
                BackupLinks.dump(segment, offset, bytesMax),
                isForwarded,
                Optional.empty(),
                end -> dumpHere(segment, offset, bytesMax, end));
    }

    private CompletionStage<Optional<Dumped>> dumpHere(
            StoredSegment segment, long offset, int bytesMax, long end) {
        if (offset >= end) {
            return CompletableFuture.completedStage(Optional.empty());
        }
        var entries = new ArrayList<Buffer>();
        var range = new DumpedRange(local, segment, offset, end, bytesMax, entries::add);
        return range.readSome().thenApply(read -> Optional.of(new Dumped(entries, range.next())));
    }

    /** Returns the SHA-256 digest of a range, from any replica. */
    public CompletionStage<String> digest(
            StoredSegment segment, long offset, long count, boolean isForwarded) {
        return ask(
                segment,
                BackupLinks.digest(segment, offset, count),
                isForwarded,
                new EntriesDigest().finish(),
                end -> digestHere(segment, offset, Math.min(end, offset + count)));
    }

    private CompletionStage<String> digestHere(StoredSegment segment, long offset, long end) {
        var digest = new EntriesDigest();
        long from = Math.min(offset, end);
        return new DumpedRange(local, segment, from, end, DIGEST_READ_BYTES, digest::add)
                .readAll(DIGEST_ENTRIES_MAX)
                .thenApply(read -> digest.finish());
    }

    /**
     * Has a replica of exactly that generation answer. The client may have seen the generation on
     * another node, so this one catches up before it calls it replaced.
     *
     * @param here answers from this node's copy, given the end of the segment
     */
    private <T> CompletionStage<T> ask(
            StoredSegment segment,
            PeerQuestion<T> question,
            boolean isForwarded,
            T ifEmpty,
            Function<Long, CompletionStage<T>> here) {
        CompletionStage<Boolean> current =
                find(segment).isPresent()
                        ? CompletableFuture.completedStage(true)
                        : catchUps.next();
        return current.thenCompose(
                isUpToDate -> {
                    if (!isUpToDate) {
                        throw Refusals.noQuorum();
                    }
                    long end = require(segment).count().orElse(Long.MAX_VALUE);
                    return reads.ask(segment, question, isForwarded, ifEmpty, () -> here.apply(end))
                            .thenApply(
                                    reply -> {
                                        // A copy that was deleted meanwhile may look like a hole.
                                        require(segment);
                                        return reply;
                                    });
                });
    }

    private Optional<SegmentMetadata> find(StoredSegment segment) {
        return segment.knownIn(metadata.view())
                .filter(known -> known.number() == segment.number())
                .filter(known -> known.generation() == segment.generation());
    }

    private static TopicMetadata require(StoredTopic stored, ClusterMetadata view) {
        return stored.knownIn(view)
                .orElseThrow(() -> new RefusedException(Reply.Err.unknownTopic(stored.name())));
    }

    private SegmentMetadata require(StoredSegment segment) {
        return find(segment)
                .orElseThrow(
                        () ->
                                new RefusedException(
                                        ErrorCode.GONE,
                                        "%s was compacted or removed; take a new snapshot of the partition"
                                                .formatted(segment)));
    }
}
