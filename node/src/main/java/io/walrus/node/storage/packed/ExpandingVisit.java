package io.walrus.node.storage.packed;

import io.walrus.internal.ScratchArrays;
import io.walrus.internal.WholeBatch;
import io.walrus.node.storage.engine.BatchVisitor;
import io.walrus.node.storage.engine.BatchVisitor.Choice;
import io.walrus.node.storage.engine.StorageFailures;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.SegmentStreams;
import io.walrus.node.storage.format.StoredBatch;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.Reservation;
import io.walrus.wal.EntryVisitor;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import io.walrus.wal.file.PaddedEntry;
import io.walrus.wal.file.PaddedVisitor;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One visit of a stream that is not packed. Its visitor gets the entries of each {@link
 * StoredBatch}, and no placeholders.
 */
final class ExpandingVisit implements PaddedVisitor {

    private static final long[] NO_TRANSACTIONS = {};

    private final BlockCache cache;
    private final StoredSegment segment;
    private final long from;
    private final EntryVisitor visitor;
    private final boolean needsBodies;

    /** The first offset that the visitor has not seen. */
    private long next;

    private boolean isStopped;

    /** Whether the log has shown an entry, after which it no longer throws for damage. */
    private boolean hasRead;

    ExpandingVisit(
            BlockCache cache,
            StoredSegment segment,
            long offset,
            EntryVisitor visitor,
            boolean needsBodies) {
        this.cache = cache;
        this.segment = segment;
        this.from = offset;
        this.next = offset;
        this.visitor = visitor;
        this.needsBodies = needsBodies;
    }

    long next() {
        return next;
    }

    /** As {@link Wal#visit}. */
    long run(Wal wal) {
        String stream = SegmentStreams.streamOf(segment);
        // A batch that is read from its start has to be offered first.
        ExpandedEntries known = cache.entriesAt(segment, from);
        if (known != null
                && known.base() < from
                && known.end() <= wal.endOffset(stream)
                && !visitKnown(known)) {
            return next;
        }
        try {
            long reached = wal.visit(stream, next, this);
            if (!isStopped) {
                requireNoPlaceholderBefore(reached);
            }
        } catch (WalException refused) {
            if (next == from || hasRead || !StorageFailures.isDamage(refused)) {
                throw refused;
            }
        } catch (BadBatch bad) {
            if (next == from) {
                throw new WalException(
                        WalException.Kind.DAMAGED,
                        "the batch at offset %d of %s is damaged: %s"
                                .formatted(from, stream, bad.getMessage()));
            }
        }
        return next;
    }

    @Override
    public boolean visit(long offset, long appendedMillis, ByteBuffer stored) {
        hasRead = true;
        if (EntryHeader.isPlaceholder(stored)) {
            return true;
        }
        if (EntryHeader.isBatch(stored)) {
            isStopped =
                    !visitBatch(appendedMillis, decoded(() -> StoredBatch.read(offset, stored)));
        } else {
            requireNoPlaceholderBefore(offset);
            isStopped = !visitor.visit(offset, appendedMillis, stored);
            next++;
        }
        return !isStopped;
    }

    private boolean visitBatch(long appendedMillis, StoredBatch stored) {
        requireNoPlaceholderBefore(stored.base());
        if (!needsBodies) {
            return visitEach(stored.end(), appendedMillis, stored::headerAt);
        }
        if (visitor instanceof BatchVisitor reader) {
            Choice choice = offer(reader, appendedMillis, stored);
            if (choice == Choice.TAKE) {
                return reader.wantsMore();
            }
            if (choice == Choice.STOP) {
                return false;
            }
        }
        ExpandedEntries known = cache.entriesAt(segment, next);
        return (known == null || visitKnown(known))
                && (next == stored.end() || expand(appendedMillis, stored));
    }

    private Choice offer(BatchVisitor reader, long appendedMillis, StoredBatch stored) {
        if (next != stored.base()) {
            return Choice.EXPAND;
        }
        long[] transactions =
                stored.transaction() == 0 ? NO_TRANSACTIONS : new long[] {stored.transaction()};
        Choice choice = reader.visitBatch(next, appendedMillis, transactions, stored.batch());
        if (choice == Choice.TAKE) {
            next = stored.end();
        }
        return choice;
    }

    @Override
    public byte placeholder() {
        return EntryHeader.PLACEHOLDER;
    }

    /** Reads a batch straight into its reader's buffer, if the reader has one for it. */
    @Override
    public Next visitPadded(long offset, long appendedMillis, PaddedEntry entry) {
        ByteBuffer head = entry.head();
        StoredBatch found = batchIn(offset, head);
        if (found == null
                || !needsBodies
                || !(visitor instanceof BatchVisitor reader)
                || !reader.wantsMore()) {
            return Next.ENTRIES;
        }
        int dataAt = head.limit() - found.batch().data().remaining();
        ByteBuffer data = reader.spaceFor(found.batch(), entry.length() - dataAt);
        if (data == null) {
            isStopped = !reader.wantsMore();
            return isStopped ? Next.STOP : Next.ENTRIES;
        }
        if (!entry.copyVerified(dataAt, data)) {
            return Next.ENTRIES;
        }
        var stored =
                new StoredBatch(
                        found.base(),
                        found.first(),
                        found.transaction(),
                        found.batch().withData(data));
        Choice choice = offer(reader, appendedMillis, stored);
        if (choice == Choice.EXPAND) {
            // The entries would overwrite the batch, so it is read again.
            return Next.ENTRIES;
        }
        hasRead = true;
        isStopped = choice == Choice.STOP || !reader.wantsMore();
        return isStopped ? Next.STOP : Next.FOLLOWING_FRAME;
    }

    private static @Nullable StoredBatch batchIn(long offset, ByteBuffer unverified) {
        try {
            return EntryHeader.isBatch(unverified) ? StoredBatch.read(offset, unverified) : null;
        } catch (IllegalArgumentException malformed) {
            return null;
        }
    }

    private boolean visitKnown(ExpandedEntries known) {
        return visitEach(known.end(), known.appendedMillis(), known::entryAt);
    }

    /** Only the batch in which the visitor stops is cached. */
    private boolean expand(long appendedMillis, StoredBatch stored) {
        WholeBatch batch = stored.batch();
        if (visitor instanceof BatchVisitor reader && !reader.mayExpand(batch)) {
            return false;
        }
        ScratchArrays arrays =
                visitor instanceof BatchVisitor reader ? reader.scratch() : ScratchArrays.NONE;
        long base = stored.base();
        ExpandedEntries kept;
        Reservation memory =
                cache.charge(
                        batch.plainBytes()
                                + stored.expandedBytes()
                                + (long) NodeMemory.OBJECT_BYTES * batch.count());
        try {
            List<ByteBuffer> entries = decoded(() -> stored.entries(arrays));
            if (visitEach(
                    stored.end(),
                    appendedMillis,
                    at -> entries.get((int) (at - base)).duplicate())) {
                return true;
            }
            if (next == stored.end()) {
                return false;
            }
            kept =
                    ExpandedEntries.around(
                            next, base, appendedMillis, entries, cache.entriesBytesMax());
        } finally {
            memory.close();
        }
        cache.keepEntries(segment, kept, from);
        return false;
    }

    private boolean visitEach(long end, long appendedMillis, LongFunction<ByteBuffer> entryAt) {
        boolean continues = true;
        while (continues && next < end) {
            continues = visitor.visit(next, appendedMillis, entryAt.apply(next));
            next++;
        }
        return continues;
    }

    private void requireNoPlaceholderBefore(long offset) {
        if (next < offset) {
            throw new BadBatch("its placeholders end at offset " + offset);
        }
    }

    private static <T> T decoded(Supplier<T> decode) {
        try {
            return decode.get();
        } catch (IllegalArgumentException malformed) {
            throw new BadBatch(String.valueOf(malformed.getMessage()));
        }
    }

    /** Distinguishes damage from the visitor's own exceptions. */
    private static final class BadBatch extends RuntimeException {
        private static final long serialVersionUID = 1L;

        BadBatch(String why) {
            super(why);
        }
    }
}
