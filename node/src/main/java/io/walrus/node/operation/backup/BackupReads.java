package io.walrus.node.operation.backup;

import io.walrus.internal.JsonDocument.NullableKey;
import io.walrus.internal.JsonDocument.UnknownKeys;
import io.walrus.internal.backup.ClusterCatalog;
import io.walrus.internal.backup.ClusterSettings;
import io.walrus.internal.backup.SavedPartition;
import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.PendingRestore;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.append.PartitionTransactions;
import io.walrus.node.operation.append.PartitionTransactions.Cut;
import io.walrus.node.operation.cursor.NamedCursors;
import io.walrus.node.operation.cursor.SharedCursors;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.segment.read.ReadErrors;
import io.walrus.node.segment.read.SegmentReader;
import io.walrus.node.segment.read.TopicOffsets;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.SharedRounds;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Reads a cluster for a backup, and changes nothing. Any thread may call; nothing blocks. */
public final class BackupReads {

    private static final int PAGE_PARTITIONS_MAX = 2_000;

    private final MetadataService metadata;
    private final SegmentReader reads;
    private final SharedCursors cursors;
    private final NamedCursors named;

    private final PartitionTransactions transactions;
    private final SharedRounds<Boolean> catchUps;

    public BackupReads(
            MetadataService metadata,
            SegmentReader reads,
            SharedCursors cursors,
            NamedCursors named,
            PartitionTransactions transactions) {
        this.metadata = metadata;
        this.reads = reads;
        this.cursors = cursors;
        this.named = named;

        this.transactions = transactions;
        this.catchUps = new SharedRounds<>(metadata::catchUp);
    }

    /**
     * Answers CATALOG with a page of the partitions. Named cursors are backed up with their own
     * topics.
     */
    public CompletionStage<ClusterCatalog> catalog(long afterId) {
        return metadata.catchUp()
                .thenApply(
                        isUpToDate -> {
                            if (!isUpToDate) {
                                throw new RefusedException(Refusals.unreachable());
                            }
                            return catalog(metadata.view(), afterId);
                        });
    }

    private static ClusterCatalog catalog(ClusterMetadata view, long afterId) {
        List<ClusterCatalog.Listed> page =
                view.topics().values().stream()
                        .filter(topic -> topic.id() > afterId && topic.kind() != TopicKind.CURSORS)
                        .sorted(Comparator.comparingLong(TopicMetadata::id))
                        .limit(PAGE_PARTITIONS_MAX)
                        .map(
                                one ->
                                        new ClusterCatalog.Listed(
                                                one.name(), one.id(), one.isInternal()))
                        .toList();
        var cluster =
                new ClusterSettings(
                        Optional.of(view.clusterId()),
                        view.version(),
                        view.epochFloor(),
                        view.replicationFactor(),
                        view.retention().word(),
                        hasCoordinators(view),
                        UnknownKeys.NONE);
        return new ClusterCatalog(
                cluster,
                page,
                Optional.of(view.featureLevel()),
                Optional.of(view.featureLevel() >= FeatureLevel.SAFEGUARDS),
                !view.access().equals(AccessPolicy.NONE),
                NullableKey.of(view.restore().flatMap(BackupReads::reservationOf)),
                view.restore()
                        .filter(pending -> pending.reservation().isEmpty())
                        .map(PendingRestore::backupId));
    }

    private static Optional<ClusterCatalog.Reservation> reservationOf(PendingRestore pending) {
        return pending.reservation()
                .map(
                        it ->
                                new ClusterCatalog.Reservation(
                                        pending.backupId(), it.topics(), it.firstId()));
    }

    /**
     * Answers SNAPSHOT and SNAPX on the partition's leader. It catches up first, because named
     * cursors may have been committed on other nodes.
     */
    public CompletionStage<SavedPartition> snapshot(StoredTopic topic, boolean isExtended) {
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
    private CompletionStage<SavedPartition> describe(
            StoredTopic stored, Map<String, CursorPosition> positions, boolean isExtended) {
        ClusterMetadata view = metadata.view();
        TopicMetadata topic = require(stored, view);
        if (!isExtended && topic.segments().stream().anyMatch(one -> hasLostRecords(topic, one))) {
            throw new RefusedException(
                    ErrorCode.UNSUPPORTED,
                    "the topic %s is compacted, which this version of 'walrus backup' cannot store; run the backup with the nodes' version of walrus"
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
                                        .thenApply(this::requireUnfolded)
                                        .thenApply(
                                                cut ->
                                                        PartitionSnapshot.write(
                                                                view,
                                                                cut,
                                                                cursor,
                                                                positions,
                                                                metadata.view().featureLevel())));
    }

    /** A repair removes the trimmed records of a merged segment, as compaction would. */
    private static boolean hasLostRecords(TopicMetadata topic, SegmentMetadata segment) {
        return segment.isCleaned()
                || (topic.transactions().isEmpty()
                        && segment.records() < segment.count().orElse(0));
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
                                            new Cut(
                                                    isExtended
                                                            ? topic
                                                            : topic.unmerged(all -> true),
                                                    count,
                                                    Optional.empty()));
                        });
    }

    /** A snapshot would list the intact pieces as lost too. */
    private Cut requireUnfolded(Cut cut) {
        TopicMetadata topic = cut.topic();
        for (SegmentMetadata segment : topic.segments()) {
            if (segment.awaitsDivision(metadata.view())) {
                throw new RefusedException(
                        ReadErrors.unfolding(new SegmentId(topic.name(), segment.number())));
            }
        }
        return cut;
    }

    private static boolean hasCoordinators(ClusterMetadata view) {
        return view.topic(TopicKind.TRANSACTIONS_TOPIC).isPresent();
    }

    private static TopicMetadata require(StoredTopic stored, ClusterMetadata view) {
        return stored.knownIn(view)
                .orElseThrow(() -> new RefusedException(Reply.Err.unknownTopic(stored.name())));
    }
}
