package io.walrus.node.operation.routed;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.append.PartitionTransactions;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.operation.transaction.TransactionReport;
import io.walrus.node.operation.transaction.Transactions;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.ErrorCode;
import io.walrus.report.PartitionStatus;
import io.walrus.report.PartitionStatus.Open;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Decides where a native trim stops, so that no transaction commits without its first records. A
 * transaction that begins later lies beyond the result, so any node may decide, and needs no lock.
 */
public final class TrimLimits {

    private static final Set<TransactionReport.State> DECIDED =
            Set.of(TransactionReport.State.COMMITTING, TransactionReport.State.ABORTING);

    private final MetadataService metadata;
    private final DataPlane plane;
    private final Transactions transactions;
    private final PartitionTransactions partitions;

    public TrimLimits(
            MetadataService metadata,
            DataPlane plane,
            Transactions transactions,
            PartitionTransactions partitions) {
        this.metadata = metadata;
        this.plane = plane;
        this.transactions = transactions;
        this.partitions = partitions;
    }

    /**
     * Returns the oldest open transaction, if it begins at or before a topic offset. Fails if the
     * offset is beyond the end.
     */
    public CompletionStage<Optional<Open>> upTo(StoredTopic partition, long topicOffset) {
        return plane.locate(partition, topicOffset)
                .thenCompose(this::afterCatchUp)
                .thenCompose(place -> search(partition, place.segment()))
                .thenApply(oldest -> oldest.filter(open -> open.offset() <= topicOffset))
                .exceptionallyCompose(
                        failure ->
                                Refusals.from(failure).code() == ErrorCode.GONE
                                        ? none()
                                        : CompletableFuture.failedStage(failure));
    }

    /** This node may not have seen the partition's first transaction yet. */
    private CompletionStage<CursorPosition> afterCatchUp(CursorPosition place) {
        return Refusals.caughtUp(metadata).thenApply(current -> place);
    }

    private CompletionStage<Optional<Open>> search(StoredTopic partition, int segment) {
        TopicMetadata topic = partition.knownIn(metadata.view()).orElse(null);
        if (topic == null || topic.isStable(segment)) {
            return none();
        }
        // No transaction can end in a blocked partition until a trim has removed the damage.
        return partitions
                .isBlockedBefore(topic, segment)
                .thenCompose(isBlocked -> isBlocked ? none() : oldestUndecided(topic));
    }

    /**
     * A commit returns before its markers are stored, and must not stop its client's next trim. The
     * status is taken again, because a coordinator does not list what has finished meanwhile.
     */
    private CompletionStage<Optional<Open>> oldestUndecided(TopicMetadata topic) {
        return transactions
                .status(topic)
                .thenCompose(
                        status ->
                                status.open().isEmpty() ? none() : oldestUndecided(topic, status));
    }

    private CompletionStage<Optional<Open>> oldestUndecided(
            TopicMetadata topic, PartitionStatus first) {
        return transactions
                .inStates(first, DECIDED)
                .exceptionally(unanswered -> Set.of())
                .thenCompose(
                        decided ->
                                transactions
                                        .status(topic)
                                        .thenApply(latest -> oldestIn(latest, decided)));
    }

    private static Optional<Open> oldestIn(PartitionStatus status, Set<Long> decided) {
        return status.open().stream()
                .filter(open -> !decided.contains(open.transaction()))
                .findFirst();
    }

    private static CompletionStage<Optional<Open>> none() {
        return CompletableFuture.completedStage(Optional.empty());
    }
}
