package io.walrus.wal.file;

import io.walrus.wal.WalException;
import java.io.IOException;

/** Indexes a file in which a {@link FrameSearch} has failed, usually because of damage. */
final class IndexBuilder {
    private IndexBuilder() {}

    static SparseIndex build(StreamFile file, FileView window) throws IOException {
        var index = new SparseIndex();
        try {
            var reader = new FrameReader(file, window);
            reader.seekFirst();
            do {
                index.offer(reader.firstOffset(), reader.position());
            } while (reader.nextWhole());
        } catch (WalException damagedToTheEnd) {
            // A read of an offset after this position reports the damage.
        }
        return index;
    }
}
