package io.walrus.node.storage.remote;

import io.walrus.internal.store.ObjectStore;
import io.walrus.metadata.FoldCommand;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TopicMetadata;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** The object that lists the pieces of a folded segment, in the order of their offsets. */
public record Manifest(List<Piece> pieces) {
    /** With more aborted transactions in each piece, {@link #unfolding} could exceed a proposal. */
    public static final int ABORTED_MAX = 24;

    private static final Gzipped<Manifest> FORMAT =
            new Gzipped<>("manifest", Manifest.class, 16 << 20);

    /**
     * One object with entries, which is never a manifest itself.
     *
     * @param number the number that its segment had before it was folded
     * @param start the offset in the folded segment of the object's offset 0
     */
    public record Piece(int number, long start, SegmentSize size, RemoteCopy copy) {
        /** Describes an uploaded segment as one piece, even if its copy is a manifest. */
        public static Piece of(SegmentMetadata row) {
            return new Piece(row.number(), 0, sizeOf(row), row.remote().orElseThrow());
        }

        /**
         * Widens a slice to its whole object, which may begin before the segment and end after it.
         * The times stay those of the slice.
         */
        public Piece widened() {
            if (!copy.isSlice()) {
                return this;
            }
            var whole =
                    new SegmentSize(
                            copy.objectCount(size.entries()),
                            size.bytes(),
                            size.oldestMillis(),
                            size.newestMillis());
            return new Piece(number, start - copy.sliceStart(), whole, copy.object());
        }

        /** Returns this piece with a key in the same store as a manifest. */
        public Piece beside(RemoteCopy manifest) {
            return new Piece(number, start, size, copy.at(manifest.location()));
        }
    }

    public Manifest {
        pieces = List.copyOf(pieces);
    }

    /**
     * Lists the pieces of a run of offloaded and empty segments.
     *
     * @param folded the manifests of those that are already folded, by segment number
     */
    public static Manifest of(
            TopicMetadata topic, List<SegmentMetadata> run, Map<Integer, Manifest> folded) {
        var pieces = new ArrayList<Piece>();
        long start = 0;
        for (SegmentMetadata input : run) {
            if (input.remote().filter(RemoteCopy::isManifest).isPresent()) {
                for (Piece piece : Objects.requireNonNull(folded.get(input.number())).pieces()) {
                    pieces.add(
                            new Piece(
                                    piece.number(),
                                    start + piece.start(),
                                    piece.size(),
                                    piece.copy()));
                }
            } else if (!input.isSealedEmpty()) {
                pieces.add(
                        new Piece(
                                input.number(),
                                start,
                                sizeOf(input),
                                FoldCommand.Fold.copyOf(topic, input)));
            }
            start += input.count().orElseThrow();
        }
        return new Manifest(pieces);
    }

    /** Returns the size of a sealed segment, with its number of offsets as the entries. */
    public static SegmentSize sizeOf(SegmentMetadata segment) {
        SegmentSize size = segment.size().orElse(SegmentSize.EMPTY);
        return new SegmentSize(
                segment.count().orElseThrow(),
                size.bytes(),
                size.oldestMillis(),
                size.newestMillis());
    }

    /** Returns false if an intact manifest is evidently that of another segment. */
    public boolean describes(SegmentMetadata segment) {
        return !pieces.isEmpty()
                && pieces.get(0).number() == segment.number()
                && pieces.stream().mapToLong(piece -> piece.size().entries()).sum()
                        == segment.count().orElseThrow()
                && pieces.stream().mapToLong(piece -> piece.copy().bytes()).sum()
                        == segment.remote().orElseThrow().bytes();
    }

    public List<String> keys() {
        return pieces.stream().map(piece -> piece.copy().key()).toList();
    }

    /** Returns the command that gives each piece a segment of its own. */
    public FoldCommand.Unfold unfolding(SegmentId segment, String key) {
        return new FoldCommand.Unfold(
                segment,
                key,
                pieces.stream()
                        .map(
                                piece ->
                                        new FoldCommand.Output(
                                                piece.number(), piece.size(), piece.copy().at("")))
                        .toList());
    }

    /** Returns empty if the object is missing or damaged. */
    public static Optional<Manifest> read(ObjectStore store, String key) throws IOException {
        return FORMAT.read(store, key);
    }

    /** Returns empty unless the store has the intact manifest of this folded segment. */
    public static Optional<Manifest> readFor(ObjectStore store, SegmentMetadata segment)
            throws IOException {
        RemoteCopy copy = segment.remote().orElseThrow();
        return store.find(copy.key(), copy.tailBytes()).flatMap(bytes -> decode(bytes, segment));
    }

    public byte[] encode() throws IOException {
        return FORMAT.encode(this);
    }

    /** Returns empty unless the bytes are the intact manifest of this segment. */
    public static Optional<Manifest> decode(byte[] bytes, SegmentMetadata segment) {
        RemoteCopy copy = segment.remote().orElseThrow();
        return decode(bytes)
                .filter(found -> found.describes(segment))
                .map(found -> found.pieces.stream().map(piece -> piece.beside(copy)).toList())
                .map(Manifest::new);
    }

    /** Returns empty if the bytes are damaged. */
    public static Optional<Manifest> decode(byte[] bytes) {
        return FORMAT.decode(bytes);
    }
}
