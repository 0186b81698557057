package io.walrus.node.segment.compaction;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TransactionCheckpoint.Status;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.read.PeerQuestion;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.PackedSegments;
import io.walrus.node.storage.packed.StoredBlock;
import io.walrus.node.storage.producer.CrossingTransactions;
import io.walrus.node.storage.producer.SegmentTransactions;
import io.walrus.protocol.ErrorCode;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongPredicate;

/**
 * Follows the transactions through the inputs of one rewrite. It finds the aborted ones, whose
 * records the output omits, and the {@link CrossingTransactions}. One step uses it at a time.
 */
final class RunTransactions {
    private final CleanerNode node;
    private final SegmentScanner scanner;
    private final CompactionPlan plan;
    private final TopicMetadata topic;
    private final SegmentMetadata first;
    private final CrossingTransactions.Builder crossing = new CrossingTransactions.Builder();

    RunTransactions(
            CleanerNode node, SegmentScanner scanner, CompactionPlan plan, SegmentMetadata first) {
        this.node = node;
        this.scanner = scanner;
        this.plan = plan;
        this.topic = plan.facts().topic();
        this.first = first;
    }

    /** Examines the next input, and returns which of its transactions are committed. */
    CompletionStage<LongPredicate> follow(SegmentMetadata input) {
        if (topic.transactions().isEmpty() || input.isSealedEmpty()) {
            return CompletableFuture.completedStage(any -> true);
        }
        long start = input.baseOffset().orElseThrow() - first.baseOffset().orElseThrow();
        return input.generation() == 0 ? scan(input, start) : addRewritten(input, start);
    }

    CrossingTransactions finish() {
        return crossing.build(first.number() == topic.firstSegment().number());
    }

    private CompletionStage<LongPredicate> scan(SegmentMetadata input, long start) {
        var inInput = new SegmentTransactions();
        LongPredicate isCommitted =
                transaction ->
                        inInput.statusOf(transaction, topic.transactions(), input.number())
                                == Status.COMMITTED;
        return scanner.scan(input, new Headers(inInput, start))
                .thenRun(() -> crossing.removeAborted(start, isCommitted.negate()))
                .thenApply(scanned -> isCommitted);
    }

    /** A damaged index must not prevent the rewrite that replaces it. */
    private CompletionStage<LongPredicate> addRewritten(SegmentMetadata input, long start) {
        var segment = StoredSegment.of(topic, input.number());
        long newestMillis = plan.facts().size(input).newestMillis();
        return lastBlockOf(segment, Math.max(0, node.store().packed().blockCount(segment) - 1))
                .thenApply(StoredBlock::readCrossingTransactions)
                .exceptionallyCompose(
                        failure ->
                                isDamage(failure)
                                        ? CompletableFuture.completedStage(Optional.empty())
                                        : CompletableFuture.failedStage(failure))
                .thenApply(stored -> stored.orElse(CrossingTransactions.unknownUntil(newestMillis)))
                .thenAccept(known -> crossing.add(known, start, newestMillis))
                .thenApply(added -> any -> true);
    }

    /** A repair runs only if every replica is damaged, and some may have lost their last blocks. */
    private boolean isDamage(Throwable failure) {
        return plan.work() == CompactionPlan.Work.REPAIR
                || Refusals.of(failure).code() == ErrorCode.DAMAGED;
    }

    /** Every replica of a generation has the same blocks, and each reply has their number. */
    private CompletionStage<StoredBlock> lastBlockOf(StoredSegment segment, long guess) {
        PackedSegments packed = node.store().packed();
        return node.reader()
                .ask(
                        segment,
                        PeerQuestion.blocks(segment, guess, packed.hasZstd()),
                        false,
                        new PeerQuestion.Blocks(List.of(), 0),
                        here -> blocksHere(packed, segment, guess))
                .thenCompose(
                        found ->
                                guess + found.blocks().size() < found.total()
                                        ? lastBlockOf(segment, found.total() - 1)
                                        : CompletableFuture.completedStage(lastOf(found.blocks())));
    }

    private static CompletionStage<PeerQuestion.Blocks> blocksHere(
            PackedSegments packed, StoredSegment segment, long from) {
        return packed.blocks(segment, from, 0, packed.hasZstd())
                .thenApply(blocks -> new PeerQuestion.Blocks(blocks, packed.blockCount(segment)));
    }

    private static StoredBlock lastOf(List<Buffer> blocks) {
        return StoredBlock.copyOf(ByteBuffer.wrap(blocks.get(blocks.size() - 1).getBytes()));
    }

    private final class Headers implements SegmentScanner.Batch {
        private final SegmentTransactions inInput;
        private final long start;

        Headers(SegmentTransactions inInput, long start) {
            this.inInput = inInput;
            this.start = start;
        }

        @Override
        public boolean needsStoredEntries() {
            return true;
        }

        @Override
        public void add(long index, long offset, long appendedMillis, ByteBuffer stored) {
            if (!EntryHeader.isTransactional(stored)) {
                return;
            }
            long transaction = EntryHeader.transactionOf(offset, stored);
            if (EntryHeader.isMarker(stored)) {
                inInput.addMarker(transaction, EntryHeader.commits(stored), offset);
                crossing.addMarker(transaction, EntryHeader.commits(stored));
            } else {
                long producerId = CrossingTransactions.producerIdOf(offset, stored);
                inInput.addRecords(transaction, producerId, offset, 1);
                crossing.addRecord(transaction, producerId, start + offset);
            }
        }

        @Override
        public long flush(Runnable afterEntry) {
            return 0;
        }
    }
}
