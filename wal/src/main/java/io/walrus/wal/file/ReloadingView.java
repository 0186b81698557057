package io.walrus.wal.file;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import org.jspecify.annotations.Nullable;

/** A view of a file that {@link SealedFiles} may unload during the read. */
final class ReloadingView extends FileView {
    private final StreamFile file;
    private @Nullable FileIo source;
    private @Nullable FileView below;

    ReloadingView(StreamFile file) {
        this.file = file;
    }

    @Override
    boolean fillDirectly(ByteBuffer to, int position) throws IOException {
        try {
            return below != null && below.fillDirectly(to, position);
        } catch (NoSuchFileException unloaded) {
            return false;
        }
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // Only a reload replaces the source.
    boolean read(int position, int length) throws IOException {
        while (true) {
            try {
                if (below == null) {
                    source = file.load();
                    below = source.window(file::usedBytes);
                }
                boolean isThere = below.load(position, length);
                look(below, Integer.MAX_VALUE);
                return isThere;
            } catch (IOException failed) {
                if (file.bytes() == source) {
                    throw failed;
                }
                below = null;
            }
        }
    }
}
