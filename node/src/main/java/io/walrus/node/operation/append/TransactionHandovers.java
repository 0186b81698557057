package io.walrus.node.operation.append;

import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TransactionChange;
import io.walrus.metadata.TransactionCheckpoint.Open;
import io.walrus.node.operation.read.SegmentReader;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.task.Stages;
import io.walrus.protocol.ErrorCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Carries a partition's open transactions into the segment that this node leads.
 *
 * <p>As in a {@link ProducerHandover}, only the first segment after the checkpoint has to be read.
 * But readers depend on the result, so this starts without waiting for an append, and never passes
 * a segment that it cannot read. Any thread may call; nothing blocks.
 */
final class TransactionHandovers {

    private final MetadataService metadata;
    private final SegmentStore store;
    private final SegmentReader reads;
    private final Map<StoredSegment, CompletableFuture<Void>> running = new ConcurrentHashMap<>();

    TransactionHandovers(MetadataService metadata, SegmentStore store, SegmentReader reads) {
        this.metadata = metadata;
        this.store = store;
        this.reads = reads;
    }

    /** Whether the topic's last segment may take transactional entries. */
    static boolean isDone(TopicMetadata topic) {
        return topic.transactions()
                .filter(known -> known.segment() == topic.lastSegment().number() - 1)
                .isPresent();
    }

    /** Makes one attempt, or joins the one that is running. */
    CompletionStage<Void> run(TopicMetadata topic) {
        if (isDone(topic)) {
            return CompletableFuture.completedStage(null);
        }
        StoredSegment last = StoredSegment.of(topic, topic.lastSegment().number());
        var done = new CompletableFuture<Void>();
        CompletableFuture<Void> earlier = running.putIfAbsent(last, done);
        if (earlier != null) {
            return earlier;
        }
        int source = topic.transactions().map(known -> known.segment() + 1).orElse(0);
        Stages.onComplete(
                carry(topic, source, last.number() - 1)
                        .whenComplete((value, failure) -> running.remove(last)),
                done::complete,
                failure -> done.completeExceptionally(notYet(topic, failure)));
        return done;
    }

    private CompletionStage<Void> carry(TopicMetadata topic, int source, int through) {
        return read(topic, source)
                .thenApply(
                        unfinished ->
                                new TransactionChange.CarryTransactions(
                                        topic.name(), topic.id(), source, through, unfinished))
                .thenCompose(carry -> Refusals.applied(metadata.propose(carry), "try again"));
    }

    private CompletionStage<Optional<List<Open>>> read(TopicMetadata topic, int source) {
        if (source == 0) {
            return CompletableFuture.completedStage(Optional.of(List.of()));
        }
        if (topic.segment(source).filter(known -> !known.isGivenUp()).isEmpty()) {
            return CompletableFuture.completedStage(Optional.empty());
        }
        return unfinishedIn(topic, source, false).thenApply(Optional::of);
    }

    /** Has a replica answer TXOPEN. */
    CompletionStage<List<Open>> unfinishedIn(TopicMetadata topic, int number, boolean isForwarded) {
        StoredSegment segment = StoredSegment.of(topic, number);
        OptionalLong count =
                topic.segment(number).map(SegmentMetadata::count).orElse(OptionalLong.empty());
        if (count.isEmpty()) {
            return CompletableFuture.failedStage(
                    Reason.RECOVERING.refusal(segment + " is not sealed yet; try again"));
        }
        return reads.ask(
                segment,
                AppendLinks.unfinishedIn(segment),
                isForwarded,
                List.of(),
                () ->
                        store.replicas()
                                .producers()
                                .transactionsOf(segment, count.getAsLong())
                                .thenApply(found -> found.unfinished(number)));
    }

    private static RefusedException notYet(TopicMetadata topic, Throwable failure) {
        RefusedException cause = Refusals.from(failure);
        return cause.code() == ErrorCode.UNSUPPORTED
                ? cause
                : Reason.RECOVERING.refusal(
                        "the open transactions of %s are not known yet: %s"
                                .formatted(topic.name(), cause.message()));
    }
}
