package io.walrus.node.storage.read;

import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.StoreException;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.node.storage.engine.StorageFailures;
import io.walrus.node.storage.remote.Manifest;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.node.task.TimeSlice;
import io.walrus.wal.WalException;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;

/**
 * What one request reads of an object.
 *
 * @param parser checks the bytes, and throws a {@link WalException} if they are damaged
 * @param salvage returns what is usable of bytes that the parser has refused twice
 */
record ObjectRange<T>(
        Id id, Class<T> type, BiFunction<RangeBytes, TimeSlice, T> parser, Salvage<T> salvage) {

    record Id(String key, long position, int length) {}

    @FunctionalInterface
    interface Salvage<T> {
        Optional<T> of(RangeBytes bytes, ObjectStore store, TimeSlice slice) throws IOException;
    }

    ObjectRange(Id id, Class<T> type, BiFunction<RangeBytes, TimeSlice, T> parser) {
        this(id, type, parser, (bytes, store, slice) -> Optional.empty());
    }

    static ObjectRange<Manifest> ofManifest(SegmentMetadata row) {
        RemoteCopy copy = row.remote().orElseThrow();
        return new ObjectRange<>(
                new Id(copy.key(), 0, copy.tailBytes()),
                Manifest.class,
                (bytes, slice) ->
                        Manifest.decode(bytes.copy(0, bytes.length()), row)
                                .orElseThrow(ObjectRange::damagedManifest));
    }

    /** Completes with empty if the object is missing, or if two downloads in a row are unusable. */
    CompletionStage<Optional<T>> download(RemoteStore remote, RangeBytes bytes, TimeSlice slice) {
        return remote.call(RemoteStore.Lane.READS, store -> readTwice(store, bytes, slice))
                .exceptionallyCompose(
                        failure ->
                                StoreException.is(StoreException.Kind.NOT_FOUND, failure)
                                        ? CompletableFuture.completedStage(Optional.empty())
                                        : CompletableFuture.failedStage(failure));
    }

    private Optional<T> readTwice(ObjectStore store, RangeBytes bytes, TimeSlice slice)
            throws IOException {
        Optional<T> first = read(store, bytes, slice, false);
        return first.isPresent() ? first : read(store, bytes, slice, true);
    }

    private Optional<T> read(ObjectStore store, RangeBytes bytes, TimeSlice slice, boolean isLast)
            throws IOException {
        ObjectStore.Receiver receiver =
                (position, piece, count) -> {
                    bytes.put(position, piece, count);
                    slice.yieldIfOver();
                };
        int length = store.read(id.key(), id.position(), id.length(), receiver);
        try {
            return length == id.length()
                    ? Optional.of(parser.apply(bytes, slice))
                    : Optional.empty();
        } catch (WalException refused) {
            if (StorageFailures.isDamage(refused)) {
                return isLast ? salvage.of(bytes, store, slice) : Optional.empty();
            }
            throw refused;
        }
    }

    private static WalException damagedManifest() {
        return new WalException(WalException.Kind.DAMAGED, "the manifest is damaged");
    }
}
