package io.walrus.node.storage.packed;

import io.walrus.wal.EntryVisitor;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import java.util.ArrayList;
import java.util.concurrent.atomic.AtomicBoolean;

/** Where the blocks of one packed segment are stored. Thread-safe, and its methods may block. */
interface BlockSource {

    /** The number of blocks of all kinds. */
    long blockCount();

    /** Reads the last block, which a source of byte ranges finds through the footer. */
    StoredBlock index();

    /**
     * Reads a block by its number or by its range in the concatenated blocks, whichever suits the
     * source. Only an intact index of format 2 knows the range.
     */
    StoredBlock read(long number, long position, int length);

    /** Receives consecutive blocks, which saves a seek for each. */
    interface Visitor {
        boolean visit(long number, StoredBlock block);
    }

    /** A stream of the log engine, which has one block in each entry. */
    record InLog(Wal wal, String stream) implements BlockSource {
        @Override
        public long blockCount() {
            return wal.endOffset(stream);
        }

        @Override
        public StoredBlock index() {
            return read(Math.max(0, blockCount() - 1));
        }

        @Override
        public StoredBlock read(long number, long position, int length) {
            return read(number);
        }

        /** Passes the blocks {@code [from, end)} to a visitor until it returns false. */
        void visit(long from, long end, Visitor visitor) {
            var isStopped = new AtomicBoolean();
            EntryVisitor each =
                    (number, millis, stored) -> {
                        isStopped.set(!visitor.visit(number, StoredBlock.copyOf(stored)));
                        return !isStopped.get() && number + 1 < end;
                    };
            for (long next = from; next < end && !isStopped.get(); ) {
                long reached = wal.visit(stream, next, each);
                if (reached <= next) {
                    throw missing(next);
                }
                next = reached;
            }
        }

        private WalException missing(long number) {
            return StoredBlock.damaged("entry %d of %s is missing".formatted(number, stream));
        }

        StoredBlock read(long number) {
            var found = new ArrayList<StoredBlock>(1);
            wal.visit(
                    stream,
                    number,
                    (offset, millis, stored) -> !found.add(StoredBlock.copyOf(stored)));
            if (found.isEmpty()) {
                throw missing(number);
            }
            return found.get(0);
        }
    }
}
