package io.walrus.wal.commit;

import io.walrus.wal.file.StreamFile;
import io.walrus.wal.stream.DirtyFiles;
import io.walrus.wal.stream.Stream;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Releases the write buffers of files that had no append between two syncs. Called by the syncing
 * thread only.
 */
final class IdleBuffers {

    private Map<StreamFile, Stream> before = Map.of();

    /** What was appended to a file is in it. */
    void synced(List<DirtyFiles.Dirty> files) throws IOException {
        Map<StreamFile, Stream> now = new LinkedHashMap<>();
        for (DirtyFiles.Dirty one : files) {
            if (one.file().bytes().hasBuffer()) {
                now.put(one.file(), one.stream());
            }
        }
        for (Map.Entry<StreamFile, Stream> last : before.entrySet()) {
            if (!now.containsKey(last.getKey())) {
                last.getValue().releaseBuffer(last.getKey());
                if (last.getKey().bytes().hasBuffer()) {
                    // The disk is full, or an append has just taken a new buffer.
                    now.put(last.getKey(), last.getValue());
                }
            }
        }
        before = now;
    }
}
