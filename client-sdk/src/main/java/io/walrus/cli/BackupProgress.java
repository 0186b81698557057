package io.walrus.cli;

import java.util.concurrent.TimeUnit;
import me.tongfei.progressbar.ConsoleProgressBarConsumer;
import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.ProgressBarBuilder;
import me.tongfei.progressbar.ProgressBarStyle;
import org.jspecify.annotations.Nullable;

/**
 * Shows the progress of a backup, a verification or a restore on standard error: as a bar on a
 * terminal, and otherwise as a line every ten seconds. Any thread may call it.
 */
final class BackupProgress implements AutoCloseable {

    private static final int BAR_COLUMNS = 78;
    private static final int UPDATE_MILLIS = 200;
    private static final long LINE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final CliStreams streams;
    private final String task;
    private final long total;
    private final @Nullable ProgressBar bar;
    private long done;
    private long lineNanos = System.nanoTime();

    /**
     * @param total the expected number of entries
     */
    BackupProgress(CliStreams streams, String task, long total) {
        this.streams = streams;
        this.task = task;
        this.total = total;
        this.bar = streams.errIsTerminal() && total > 0 ? Bars.create(streams, task, total) : null;
    }

    /** A class of its own, so that the optional library is loaded only on a terminal. */
    private static final class Bars {
        static ProgressBar create(CliStreams streams, String task, long total) {
            return new ProgressBarBuilder()
                    .setTaskName(task)
                    .setStyle(ProgressBarStyle.ASCII)
                    .setInitialMax(total)
                    .setUpdateIntervalMillis(UPDATE_MILLIS)
                    .setConsumer(new ConsoleProgressBarConsumer(streams.err(), BAR_COLUMNS))
                    .build();
        }
    }

    synchronized void step(long entries) {
        done += entries;
        if (bar != null) {
            bar.stepTo(done);
        } else if (System.nanoTime() - lineNanos >= LINE_NANOS) {
            lineNanos = System.nanoTime();
            streams.err()
                    .printf(
                            "%s: %,d of %s%n",
                            task, done, EntryWriter.counted(Math.max(done, total)));
        }
    }

    @Override
    public void close() {
        if (bar != null) {
            bar.close();
        }
    }
}
