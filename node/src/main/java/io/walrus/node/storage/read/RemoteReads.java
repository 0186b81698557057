package io.walrus.node.storage.read;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TieringCommand;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.copy.EntryFinder;
import io.walrus.node.storage.engine.SegmentStateException;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.DescriptionCache;
import io.walrus.node.storage.packed.DescriptionCache.Reload;
import io.walrus.node.storage.packed.ObjectSalvage;
import io.walrus.node.storage.packed.PackedSegments;
import io.walrus.node.storage.packed.TimestampIndex;
import io.walrus.node.storage.producer.ProducerHistoryFormat;
import io.walrus.node.storage.producer.SegmentSummary;
import io.walrus.node.storage.read.ReadResult.Stop;
import io.walrus.node.storage.remote.Manifest.Piece;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Stages;
import io.walrus.wal.EntryVisitor;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.LongUnaryOperator;

/**
 * Reads the copies of segments in the object store.
 *
 * <p>A worker reads only ranges that have arrived. If it lacks one, it requests the download and
 * fails with a {@link ColdReadException}, so neither a thread nor a reply's memory waits for the
 * store. The caller decides whether it can wait. Each attempt uses one view, which keeps a segment
 * consistent with the outcomes of its transactions.
 */
public final class RemoteReads implements CopyReads {

    /** The readers that see the same holes. */
    private record Audience(
            StoredSegment segment, RecordSink.Isolation isolation, Set<Long> skipped) {}

    /**
     * How far a read has found only holes. Its retry resumes there, because they may exceed the
     * cache.
     */
    private record Holes(long end) implements DescriptionCache.Item {}

    /** A search for a numbered entry, which resumes after each download. */
    private record Scan(StoredSegment segment, ProducerSequence mark) {}

    private record NextEntry(long offset) implements DescriptionCache.Item {}

    private final MetadataService metadata;
    private final RemoteStore remote;
    private final Executor workers;
    private final DescriptionCache cache;
    private final Downloads downloads;
    private final RemoteObjects objects;
    private final Prefetcher prefetcher;

    public RemoteReads(
            MetadataService metadata,
            RemoteStore remote,
            PackedSegments local,
            Executor workers,
            MemoryBudget budget,
            Scheduler scheduler) {
        this.metadata = metadata;
        this.remote = remote;
        this.workers = workers;
        this.cache = local.descriptions().cache();
        this.downloads = new Downloads(remote, budget, scheduler);
        this.objects = new RemoteObjects(downloads, local);
        this.prefetcher = new Prefetcher(downloads, objects);
    }

    @Override
    public CompletionStage<ReadResult> read(StoredSegment segment, long offset, RecordSink sink) {
        return attempt(segment, copy -> copy.read(offset, sink));
    }

    @Override
    public CompletionStage<Long> offsetAtTime(StoredSegment segment, long epochMillis) {
        return attempt(segment, copy -> copy.offsetAtTime(epochMillis));
    }

    @Override
    public CompletionStage<OptionalLong> offsetAtTimestamp(
            StoredSegment segment, long fromOffset, long timestampMillis) {
        return attempt(
                segment,
                copy -> OptionalLong.of(copy.offsetAtTimestamp(fromOffset, timestampMillis)));
    }

    @Override
    public CompletionStage<OptionalLong> maxTimestamp(StoredSegment segment, long fromOffset) {
        return attempt(segment, copy -> OptionalLong.of(copy.maxTimestamp(fromOffset)));
    }

    /** The producers and transactions of a segment that was neither merged nor folded. */
    public CompletionStage<SegmentSummary> summary(StoredSegment segment) {
        return withDownloads(segment, Attempt::summary);
    }

    @Override
    public CompletionStage<OptionalLong> find(StoredSegment segment, ProducerSequence mark) {
        return attempt(
                        segment,
                        copy -> ProducerHistoryFormat.decode(copy.summary().producers().getBytes()))
                .thenCompose(
                        history ->
                                EntryFinder.findIn(
                                        history,
                                        segment,
                                        mark,
                                        () -> resumeScan(new Scan(segment, mark))));
    }

    private CompletionStage<OptionalLong> resumeScan(Scan scan) {
        NextEntry reached = cache.find(scan, NextEntry.class, 0);
        var search = new SequenceSearch(scan.mark());
        return search.run(
                reached == null ? 0 : reached.offset(),
                from -> {
                    cache.keep(scan, 0, new NextEntry(from), Reload.CHEAP);
                    return attempt(scan.segment(), copy -> copy.read(from, search));
                });
    }

    /**
     * Moves an offset past the holes that are known to follow it, for a caller that must not depend
     * on the store. The first call finds them in the background, for the later ones.
     */
    public long afterKnownHoles(StoredSegment segment, long offset) {
        NextEntry known = cache.find(segment, NextEntry.class, offset);
        if (known != null) {
            return known.offset();
        }
        Stages.onSuccess(
                withDownloads(segment, copy -> copy.read(offset, RecordSink.NOTHING)),
                read ->
                        cache.keep(
                                segment,
                                offset,
                                new NextEntry(read.next().offset()),
                                Reload.COSTLY));
        return offset;
    }

    /** Releases the downloaded ranges. */
    public void close() {
        downloads.close();
    }

    private <T> CompletionStage<T> withDownloads(StoredSegment segment, Function<Attempt, T> work) {
        return ColdReadException.retrying(() -> attempt(segment, work));
    }

    private <T> CompletionStage<T> attempt(StoredSegment segment, Function<Attempt, T> work) {
        return CompletableFuture.completedStage(segment)
                .thenApplyAsync(wanted -> new Attempt(wanted).run(work), workers);
    }

    /** Works on one segment in the current view. */
    private final class Attempt {
        private final StoredSegment segment;
        private final TopicMetadata topic;
        private final SegmentMetadata row;
        private final Piece whole;
        private final long count;

        Attempt(StoredSegment segment) {
            ClusterMetadata view = metadata.view();
            this.segment = segment;
            this.row =
                    segment.knownIn(view)
                            .filter(known -> known.isUploaded() || ObjectSalvage.appliesTo(known))
                            .orElseThrow(
                                    () ->
                                            new SegmentStateException(
                                                    segment + " has just changed; try again"));
            this.topic = segment.topic().knownIn(view).orElseThrow();
            this.whole = Piece.of(row);
            this.count = row.count().orElseThrow();
        }

        <T> T run(Function<Attempt, T> work) {
            try {
                return work.apply(this);
            } catch (Downloads.Miss miss) {
                throw downloads.request(miss, segment, reportOfLoss());
            } catch (DamagedBlockException damage) {
                if (!row.isUploaded()) {
                    throw damage;
                }
                reportOfLoss().run();
                throw new SegmentStateException(
                        "an object of %s is damaged; try again".formatted(segment));
            }
        }

        private Runnable reportOfLoss() {
            return row.isUploaded() ? markMissing(segment.id(), whole.copy().key()) : () -> {};
        }

        /** The offset of a piece at which it, or else the segment, ends. */
        private long endIn(Piece piece) {
            return Math.min(piece.size().entries(), count - piece.start());
        }

        /** Runs a read from an offset of a piece, and treats trimmed damage as holes. */
        private long pastTrimmedDamage(Piece piece, long offset, LongUnaryOperator read) {
            long from = offset;
            while (true) {
                try {
                    return read.applyAsLong(from);
                } catch (DamagedBlockException damage) {
                    long trimmed = topic.trimmedOffsets(row, piece.start());
                    if (!row.isOffloaded()
                            || damage.endOffset() <= from
                            || damage.endOffset() > trimmed) {
                        throw damage;
                    }
                    from = damage.endOffset();
                }
            }
        }

        ReadResult read(long from, RecordSink sink) {
            var audience = new Audience(segment, sink.isolation(), sink.skippedTransactions());
            Holes known = cache.find(audience, Holes.class, from);
            long next = known == null ? from : known.end();
            for (Piece piece : objects.piecesFrom(row, next)) {
                RemoteObject object = objects.open(piece);
                long first = Math.max(0, next - piece.start());
                var pass =
                        new ReadPass(
                                segment, sourceOf(piece, object, sink), first, endIn(piece), sink);
                ReadResult result;
                try {
                    result = pass.run();
                } finally {
                    next = pass.reached();
                    object.pass(first, next - piece.start());
                    if (pass.count() == 0 && next > from) {
                        cache.keep(audience, from, new Holes(next), Reload.CHEAP);
                    }
                }
                boolean endsPiece = result.stop() == Stop.END_OF_SEGMENT;
                if (result.count() > 0) {
                    prefetcher.afterRead(topic, row, from, next);
                    return endsPiece && next < count ? result.stoppedAt(Stop.LIMIT) : result;
                }
                if (!endsPiece) {
                    return result;
                }
            }
            if (from < count) {
                prefetcher.afterRead(topic, row, from, count);
            }
            return new ReadResult(
                    new CursorPosition(segment.number(), Math.max(from, count)),
                    Stop.END_OF_SEGMENT,
                    0);
        }

        private ReadPass.Source sourceOf(Piece piece, RemoteObject object, RecordSink sink) {
            return new ReadPass.Source() {
                @Override
                public long visit(long offset, EntryVisitor visitor) {
                    return pastTrimmedDamage(
                            piece, offset, at -> object.reader().visit(at, endIn(piece), visitor));
                }

                @Override
                public TransactionFilter filter() {
                    if (segment.generation() == 0) {
                        return TransactionFilter.of(
                                segment,
                                sink,
                                summaryOf(object).transactions(),
                                topic.transactions());
                    }
                    List<Long> aborted = piece.copy().aborted();
                    return object.summary()
                            .map(all -> TransactionFilter.ofFolded(all.transactions(), aborted))
                            .orElseGet(() -> TransactionFilter.ofRewritten(aborted));
                }

                @Override
                public long start() {
                    return piece.start();
                }
            };
        }

        long offsetAtTime(long epochMillis) {
            if (whole.size().newestMillis() < epochMillis) {
                return count;
            }
            if (whole.size().oldestMillis() >= epochMillis) {
                return 0;
            }
            for (Piece piece : objects.piecesFrom(row, 0)) {
                if (piece.size().newestMillis() >= epochMillis) {
                    long found =
                            piece.size().oldestMillis() >= epochMillis
                                    ? 0
                                    : offsetAtTime(piece, epochMillis);
                    return Math.max(0, Math.min(count, piece.start() + found));
                }
            }
            return count;
        }

        /**
         * The search reads only the block with the answer, so it returns the end of a damaged one.
         */
        private long offsetAtTime(Piece piece, long millis) {
            return pastTrimmedDamage(
                    piece,
                    0,
                    at ->
                            at > 0
                                    ? at
                                    : objects.open(piece)
                                            .reader()
                                            .offsetAtTime(millis, endIn(piece)));
        }

        long offsetAtTimestamp(long from, long millis) {
            if (whole.copy().timestampMillisMax() < millis) {
                return count;
            }
            for (Piece piece : objects.piecesFrom(row, from)) {
                if (piece.copy().timestampMillisMax() >= millis) {
                    long found =
                            pastTrimmedDamage(
                                    piece,
                                    Math.max(0, from - piece.start()),
                                    at -> timestampsOf(piece).offsetAt(at, millis));
                    if (found < endIn(piece)) {
                        return piece.start() + found;
                    }
                }
            }
            return count;
        }

        long maxTimestamp(long from) {
            long latest = -1;
            for (Piece piece : from == 0 ? List.of(whole) : objects.piecesFrom(row, from)) {
                latest =
                        Math.max(
                                latest,
                                from <= piece.start()
                                        ? piece.copy().timestampMillisMax()
                                        : pastTrimmedDamage(
                                                piece,
                                                from - piece.start(),
                                                timestampsOf(piece)::latest));
            }
            return latest;
        }

        private TimestampIndex timestampsOf(Piece piece) {
            return objects.open(piece).reader().timestamps(endIn(piece));
        }

        SegmentSummary summary() {
            if (segment.generation() > 0) {
                throw new SegmentStateException(segment + " was merged, so it has no summary");
            }
            return summaryOf(objects.open(whole));
        }

        private SegmentSummary summaryOf(RemoteObject object) {
            return object.summary()
                    .orElseThrow(
                            () ->
                                    new SegmentStateException(
                                            "expected a summary in the object of %s, found none"
                                                    .formatted(segment)));
        }
    }

    /**
     * The proposal is refused if the object has expired. If it is lost, the next download repeats
     * it.
     */
    private Runnable markMissing(SegmentId segment, String key) {
        return remote.isForeign(key)
                ? () -> remote.suspect(segment.topic(), key)
                : () -> metadata.propose(new TieringCommand.MarkCopy(segment, key, true));
    }
}
