package io.walrus.wal.file;

import io.walrus.wal.WalObserver;
import io.walrus.wal.format.FileHeader;
import io.walrus.wal.format.LogLayout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The files of sealed streams that are being read. Only these have a mapping, a handle or an index;
 * of any other sealed file, the log keeps little more than its header.
 *
 * <p>Thread-safe. The monitor guards the loaded files, and no other lock is taken under it.
 */
public final class SealedFiles {
    /** Each takes about 1 KiB of heap and one mapping. */
    public static final int LOADED_MAX = 1_024;

    private final Path log;
    private final FileFactory files;
    private final WalObserver observer;

    /** Least recently used first. The value says whether it was read since {@link #unloadIdle}. */
    private final Map<StreamFile, Boolean> loaded = new LinkedHashMap<>(16, 0.75f, true);

    /** Stands in for every file that is not loaded, and behaves like a closed one. */
    final FileIo unloaded;

    public SealedFiles(Path log, FileFactory files, WalObserver observer) throws IOException {
        this.log = log;
        this.files = files;
        this.observer = observer;
        this.unloaded = new ChannelFileIo(files.handleOf(log));
        unloaded.close();
    }

    Path pathOf(FileHeader header) {
        return LogLayout.streamIn(log, header.streamId())
                .resolve(LogLayout.streamFile(header.seq()));
    }

    FileIo open(Path path) {
        return files.unbufferedIoOf(files.handleOf(path));
    }

    /** Reports a read, and unloads another file if too many are loaded. */
    void used(StreamFile file) {
        StreamFile oldest;
        synchronized (this) {
            loaded.put(file, true);
            if (loaded.size() <= LOADED_MAX) {
                return;
            }
            oldest = loaded.keySet().iterator().next();
            loaded.remove(oldest);
        }
        unload(oldest);
    }

    /** Unloads the files that were not read since the previous call. */
    public void unloadIdle() {
        List<StreamFile> idle;
        synchronized (this) {
            idle =
                    loaded.entrySet().stream()
                            .filter(one -> !one.getValue())
                            .map(one -> one.getKey())
                            .toList();
            idle.forEach(loaded::remove);
            loaded.replaceAll((file, wasRead) -> false);
        }
        idle.forEach(this::unload);
    }

    /** A failed close of a synced file does not affect the log. */
    public void unload(StreamFile file) {
        try {
            file.unload(unloaded);
        } catch (IOException refused) {
            observer.leftBehind(file.path(), refused);
        }
    }
}
