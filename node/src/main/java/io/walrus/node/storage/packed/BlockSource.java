package io.walrus.node.storage.packed;

import io.walrus.wal.Wal;
import java.util.ArrayList;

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

        StoredBlock read(long number) {
            var found = new ArrayList<StoredBlock>(1);
            wal.visit(
                    stream,
                    number,
                    (offset, millis, stored) -> !found.add(StoredBlock.copyOf(stored)));
            if (found.isEmpty()) {
                throw StoredBlock.damaged("entry %d of %s is missing".formatted(number, stream));
            }
            return found.get(0);
        }
    }
}
