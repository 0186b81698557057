package io.walrus.wal.engine;

import io.walrus.wal.Retention;
import io.walrus.wal.WalOptions;
import io.walrus.wal.file.StreamFile;
import io.walrus.wal.stream.FileChain;
import io.walrus.wal.stream.LogClock;
import io.walrus.wal.stream.Stream;
import java.io.IOException;
import java.time.Duration;

/** Applies retention: deletes whole files from the start of each stream. Runs on the flusher. */
final class RetentionSweep {

    private final Engine engine;
    private final StreamLifecycle life;
    private final AgeLimit ages;

    RetentionSweep(Engine engine, LogClock clock) {
        this.ages = new AgeLimit(clock);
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
            long keepFrom = Math.max(keepByAge(stream, limits.age()), keepBySize(stream, limits));
            if (keepFrom > stream.startOffset() && !engine.health().isFailed()) {
                engine.syncer().exclusively(() -> life.shorten(stream, keepFrom));
            }
        }
    }

    private long keepByAge(Stream stream, Duration age) {
        if (age.equals(Retention.FOREVER.age())) {
            return 0;
        }
        StreamFile last = stream.chain().last();
        if (last != null && ages.spans(last, age.dividedBy(FileChain.FILES_PER_LIMIT))) {
            stream.chain().aged(last);
        }
        return ages.keepFrom(stream, age);
    }

    /**
     * Returns the first offset of the fewest files that reach a limit of bytes or entries, or 0.
     */
    private static long keepBySize(Stream stream, Retention limits) {
        StreamFile[] files = stream.chain().files();
        long end = stream.visibleEnd();
        long bytes = 0;
        for (int at = files.length - 1; at > 0; at--) {
            bytes += files[at].usedBytes();
            if (bytes >= limits.bytes() || end - files[at].firstOffset() >= limits.entries()) {
                return Math.min(files[at].firstOffset(), end);
            }
        }
        return 0;
    }
}
