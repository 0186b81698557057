package io.walrus.wal.engine;

import io.walrus.wal.Retention;
import io.walrus.wal.WalOptions;
import io.walrus.wal.file.StreamFile;
import io.walrus.wal.stream.FileChain;
import io.walrus.wal.stream.Stream;
import java.io.IOException;
import java.time.Duration;

/** Applies retention: deletes whole files from the start of each stream. Runs on the flusher. */
final class RetentionSweep {

    private final Engine engine;
    private final StreamLifecycle life;

    RetentionSweep(Engine engine) {
        this.engine = engine;
        this.life = new StreamLifecycle(engine);
    }

    /** Some topic has a limit. */
    static boolean isAsked(WalOptions options) {
        return !options.retention().equals(Retention.FOREVER)
                || !options.retentionByTopic().isEmpty();
    }

    void run() throws IOException {
        for (Stream stream : engine.streams().values()) {
            Retention limits = engine.options().retentionOf(stream.name());
            endAgedFile(stream, limits);
            long keepFrom = keepFrom(stream, limits);
            if (keepFrom > stream.startOffset() && !engine.health().isFailed()) {
                engine.syncer().exclusively(() -> life.shorten(stream, keepFrom));
            }
        }
    }

    private void endAgedFile(Stream stream, Retention limits) {
        StreamFile last = stream.chain().last();
        Duration share = limits.age().dividedBy(FileChain.FILES_PER_LIMIT);
        if (last != null
                && last.header() != null
                && isOlder(last.header().createdMillis(), share)) {
            stream.chain().aged(last);
        }
    }

    /**
     * First offset of the first file to keep. The active file is kept unless its last entry is too
     * old.
     */
    private long keepFrom(Stream stream, Retention limits) {
        StreamFile[] files = stream.chain().files();
        long end = stream.visibleEnd();
        if (isOlder(stream.lastAppendMillis(), limits.age())) {
            return end;
        }
        long bytesBehind = 0;
        int keep = files.length - 1;
        while (keep > 0) {
            bytesBehind += files[keep].usedBytes();
            if (mayGo(files, keep, end, bytesBehind, limits)) {
                break;
            }
            keep--;
        }
        return keep <= 0 ? 0 : Math.min(files[keep].firstOffset(), end);
    }

    /** Whether everything before that file is beyond a limit. */
    private boolean mayGo(
            StreamFile[] files, int at, long end, long bytesBehind, Retention limits) {
        return end - files[at].firstOffset() >= limits.entries()
                || bytesBehind >= limits.bytes()
                || files[at].header() != null
                        && isOlder(files[at].header().createdMillis(), limits.age());
    }

    private boolean isOlder(long atMillis, Duration age) {
        long millis = engine.options().clock().millis() - atMillis;
        return Duration.ofMillis(millis).compareTo(age) > 0;
    }
}
