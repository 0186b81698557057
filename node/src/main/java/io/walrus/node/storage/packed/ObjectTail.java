package io.walrus.node.storage.packed;

import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentSize;
import io.walrus.node.storage.producer.SegmentSummary;
import io.walrus.wal.WalException;
import java.io.IOException;
import java.util.Arrays;
import java.util.Optional;

/**
 * What the summary and the index at the end of a segment's object say about it.
 *
 * @param copy counts every offset as a record, which the caller has to verify
 */
public record ObjectTail(SegmentSize size, RemoteCopy copy) {
    /** Most tails are shorter, and take one request. */
    private static final int FIRST_READ_BYTES = 64 << 10;

    private static final int BYTES_MAX = 64 << 20;

    /** Reads a range of the object, and may block. */
    public interface Source {
        byte[] read(long position, int length) throws IOException;
    }

    /** Returns empty if the object is damaged, or has transactions, whose outcomes it may lack. */
    public static Optional<ObjectTail> read(String key, long bytes, Source source)
            throws IOException {
        try {
            byte[] end = last(Math.min(bytes, FIRST_READ_BYTES), bytes, new byte[0], source);
            PackedFooter footer = PackedFooter.endOf(end);
            byte[] storedIndex = last(bytes - footer.indexPosition(), bytes, end, source);
            PackedIndex index = PackedIndex.decode(new StoredBlock(storedIndex));
            byte[] tail =
                    last(bytes - index.positionOf(index.rows().size() + 1), bytes, end, source);
            Optional<SegmentSummary> summary =
                    new StoredBlock(Arrays.copyOf(tail, tail.length - storedIndex.length))
                            .readSummary();
            if (summary.filter(all -> all.transactions().prefix(1, 0).count() > 0).isPresent()) {
                return Optional.empty();
            }
            long timestampMillisMax =
                    index.rows().stream()
                            .mapToLong(PackedIndex.Row::timestampMillisMax)
                            .reduce(-1, Math::max);
            return Optional.of(
                    new ObjectTail(
                            index.size(footer.count()),
                            RemoteCopy.of(
                                    key, bytes, tail.length, footer.count(), timestampMillisMax)));
        } catch (WalException damaged) {
            return Optional.empty();
        }
    }

    /** Returns the last bytes of the object, given those that were already read. */
    private static byte[] last(long length, long bytes, byte[] known, Source source)
            throws IOException {
        if (length <= 0 || length > Math.min(bytes, BYTES_MAX)) {
            throw StoredBlock.damaged(
                    "expected a tail within %d bytes, found one of %d".formatted(bytes, length));
        }
        return length <= known.length
                ? Arrays.copyOfRange(known, known.length - (int) length, known.length)
                : source.read(bytes - length, (int) length);
    }
}
