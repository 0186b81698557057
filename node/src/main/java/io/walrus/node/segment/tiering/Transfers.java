package io.walrus.node.segment.tiering;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.store.ObjectStore;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TieringCommand;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.Reason;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.copy.SealedProducers;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.ObjectCheck;
import io.walrus.node.storage.packed.ObjectEncoder;
import io.walrus.node.storage.packed.ObjectSalvage;
import io.walrus.node.storage.packed.ObjectSalvage.Findings;
import io.walrus.node.storage.producer.SegmentSummary;
import io.walrus.node.storage.remote.Manifest;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.node.task.Pace;
import io.walrus.node.task.Stages;
import io.walrus.node.task.TimeSlice;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes and verifies the objects of segments, at a total rate that follows the node's appends.
 * Storage workers read the disk, and never wait for the store. Any thread may call; nothing blocks.
 */
final class Transfers {

    private static final long BYTES_PER_SECOND = 32 << 20;

    /** Verifying needs neither the disk nor a codec. */
    private static final int VERIFY_SPEEDUP = 4;

    /** Blocks are handed to the store's threads in pieces of this size. */
    private static final int WRITE_BYTES = 256 << 10;

    private final TieringNode node;
    private final SegmentStore store;
    private final Pace pace;
    private final AtomicBoolean isStopped;

    Transfers(TieringNode node) {
        this(
                node,
                new Pace(Pace.Kind.TRANSFER, BYTES_PER_SECOND, node.load()),
                new AtomicBoolean());
    }

    private Transfers(TieringNode node, Pace pace, AtomicBoolean isStopped) {
        this.node = node;
        this.store = node.store();
        this.pace = pace;
        this.isStopped = isStopped;
    }

    /** Returns transfers that share this rate and stop, and count as the progress of one job. */
    Transfers of(TieringNode job) {
        return new Transfers(job, pace, isStopped);
    }

    /**
     * Writes and verifies the object of a stable segment, and returns the command that publishes
     * it.
     */
    CompletionStage<MetadataCommand> write(TopicMetadata topic, int number, String key) {
        StoredSegment segment = StoredSegment.of(topic, number);
        return summaryOf(segment, topic.segment(number).orElseThrow().count().orElseThrow())
                .thenCompose(
                        summary ->
                                onWorker(
                                        segment,
                                        0,
                                        () -> store.packed().encoder(topic, number, summary)))
                .thenCompose(encoder -> new Write(segment, key, encoder).run());
    }

    /** Returns false if the object is missing or damaged, and fails during an outage. */
    CompletionStage<Boolean> isIntact(RemoteCopy copy, long count, boolean readsAll) {
        var check = new ObjectCheck(copy, count, readsAll);
        return Stages.repeat(() -> checkRange(copy.key(), check)).thenApply(done -> check.finish());
    }

    /** Likewise, for the object of a segment, or its manifest and all pieces. */
    CompletionStage<Boolean> isIntact(SegmentMetadata row, boolean readsAll) {
        RemoteCopy copy = row.remote().orElseThrow();
        if (!copy.isManifest()) {
            return isIntact(copy, row.count().orElseThrow(), readsAll);
        }
        return node.manifestOf(row)
                .thenCompose(
                        found ->
                                found.isPresent()
                                        ? hasIntactPieces(found.get(), readsAll)
                                        : CompletableFuture.completedStage(false));
    }

    private CompletionStage<Boolean> hasIntactPieces(Manifest manifest, boolean readsAll) {
        var areIntact = new AtomicBoolean(true);
        Function<Manifest.Piece, CompletionStage<Void>> check =
                piece ->
                        areIntact.get()
                                ? isIntact(piece.copy(), piece.size().entries(), readsAll)
                                        .thenAccept(areIntact::set)
                                : CompletableFuture.completedStage(null);
        return Stages.inOrder(manifest.pieces(), check).thenApply(done -> areIntact.get());
    }

    /**
     * Returns how many offsets must be trimmed from an object of a segment for it to count as
     * intact, or {@link ObjectSalvage#UNREADABLE}. Fails during an outage.
     */
    CompletionStage<Long> damagedEnd(
            SegmentMetadata row, RemoteCopy object, long count, boolean readsAll) {
        if (object.isSlice()) {
            return salvage(row, object, count);
        }
        return isIntact(object, count, readsAll)
                .thenCompose(
                        isIntact ->
                                isIntact
                                        ? CompletableFuture.completedStage(0L)
                                        : salvage(row, object, count));
    }

    /** A segment with replicas is uploaded again, and older nodes would mark any damage again. */
    private boolean maySalvage(SegmentMetadata row) {
        return row.isOffloaded()
                && row.generation() > 0
                && node.view().featureLevel() >= FeatureLevel.OWNERSHIP;
    }

    private CompletionStage<Long> salvage(SegmentMetadata row, RemoteCopy object, long count) {
        if (!maySalvage(row)) {
            return CompletableFuture.completedStage(ObjectSalvage.UNREADABLE);
        }
        return node.readOr(
                ObjectSalvage.UNREADABLE,
                objects -> salvageOf(objects, object, count).damagedEnd());
    }

    /**
     * Like {@link #damagedEnd}, for an object that is probably damaged, which it reads only once.
     */
    CompletionStage<Findings> examine(SegmentMetadata row) {
        RemoteCopy copy = row.remote().orElseThrow();
        long count = row.count().orElseThrow();
        CompletionStage<Findings> salvaged =
                maySalvage(row)
                        ? node.readOr(
                                Findings.NOTHING,
                                objects -> salvageOf(objects, copy, count).examine(row))
                        : CompletableFuture.completedStage(Findings.NOTHING);
        return salvaged.thenCompose(
                found -> {
                    if (copy.isSlice() || !found.equals(Findings.NOTHING)) {
                        return salvaged;
                    }
                    return isIntact(copy, count, true)
                            .thenApply(isIntact -> isIntact ? new Findings(0, List.of()) : found);
                });
    }

    private ObjectSalvage salvageOf(ObjectStore objects, RemoteCopy copy, long count) {
        String key = copy.object().key();
        return new ObjectSalvage(
                (at, length) -> objects.read(key, at, length),
                copy,
                count,
                new TimeSlice(node.scheduler()));
    }

    void stop() {
        isStopped.set(true);
    }

    boolean isStopped() {
        return isStopped.get();
    }

    private CompletionStage<Boolean> checkRange(String key, ObjectCheck check) {
        requireRunning();
        var slice = new TimeSlice(node.scheduler());
        ObjectStore.Receiver receiver =
                (position, piece, count) -> {
                    check.add(position, piece, count);
                    slice.yieldIfOver();
                };
        RemoteStore.Call<Integer> read =
                objects -> objects.read(key, check.position(), check.length(), receiver);
        return pauseAfter(check.length() / VERIFY_SPEEDUP)
                .thenCompose(over -> node.readOr(0, read))
                .thenApply(check::endRange);
    }

    private CompletionStage<Optional<SegmentSummary>> summaryOf(StoredSegment segment, long count) {
        if (segment.generation() > 0) {
            return CompletableFuture.completedStage(Optional.empty());
        }
        SealedProducers sealed = store.replicas().producers();
        return sealed.of(segment, count)
                .thenCombine(
                        sealed.transactionsOf(segment, count),
                        (producers, transactions) ->
                                Optional.of(
                                        new SegmentSummary(
                                                Buffer.buffer(producers), transactions)));
    }

    /** One object on its way to the store. Its steps run one after the other. */
    private final class Write {
        private final StoredSegment segment;
        private final String key;
        private final ObjectEncoder encoder;
        private final TimeSlice slice = new TimeSlice(node.scheduler());
        private ObjectStore.@Nullable Upload upload;

        Write(StoredSegment segment, String key, ObjectEncoder encoder) {
            this.segment = segment;
            this.key = key;
            this.encoder = encoder;
        }

        CompletionStage<MetadataCommand> run() {
            return Stages.repeat(this::step)
                    .exceptionallyCompose(this::discard)
                    .thenCompose(written -> verify());
        }

        private CompletionStage<Boolean> step() {
            if (encoder.isFinished() || encoder.pendingBytes() >= WRITE_BYTES) {
                return node.call(this::send);
            }
            return onWorker(segment, encoder.nextOffset(), this::encode)
                    .thenCompose(Transfers.this::pauseAfter)
                    .thenApply(over -> true);
        }

        private long encode() {
            requireWanted();
            slice.yieldIfOver();
            return encoder.step();
        }

        /** Returns whether more bytes follow. */
        private boolean send(ObjectStore objects) throws IOException {
            requireWanted();
            if (upload == null) {
                upload = objects.create(key);
            }
            upload.write(encoder.take());
            if (!encoder.isFinished()) {
                return true;
            }
            try (ObjectStore.Upload complete = upload) {
                upload = null;
                complete.commit();
            }
            return false;
        }

        private CompletionStage<Void> discard(Throwable failure) {
            encoder.abort();
            ObjectStore.Upload unfinished = upload;
            if (unfinished == null) {
                return CompletableFuture.failedStage(failure);
            }
            return node.call(
                            objects -> {
                                unfinished.close();
                                return key;
                            })
                    .handle((closed, alsoFailed) -> failure)
                    .thenCompose(CompletableFuture::failedStage);
        }

        private CompletionStage<MetadataCommand> verify() {
            RemoteCopy copy = encoder.copyAt(key);
            return isIntact(copy, encoder.size().entries(), true)
                    .thenAccept(isIntact -> Uploads.requireIntact(key, isIntact))
                    .thenApply(
                            verified ->
                                    new TieringCommand.PublishUpload(
                                            segment.id(), copy, encoder.size()));
        }

        private void requireWanted() {
            requireRunning();
            ClusterMetadata view = node.view();
            if (!node.tiering().uploads().containsKey(key)
                    || segment.knownIn(view).isEmpty()
                    || !segment.topic().knownIn(view).orElseThrow().isTiered()) {
                throw Reason.CHANGED.refusal("the upload of " + segment + " is no longer needed");
            }
        }
    }

    /** Damage that the read finds is repaired, and meanwhile another holder uploads the segment. */
    private <T> CompletionStage<T> onWorker(StoredSegment segment, long offset, Supplier<T> read) {
        return store.onWorker(() -> store.replicas().read(segment, offset, read));
    }

    private CompletionStage<Void> pauseAfter(long bytes) {
        return node.progress().during(pace.after(bytes));
    }

    private void requireRunning() {
        if (isStopped()) {
            throw Reason.CHANGED.refusal("the node is stopping");
        }
    }
}
