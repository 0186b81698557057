package io.walrus.cli.output;

import io.walrus.cli.CliStreams;
import java.util.concurrent.TimeUnit;
import me.tongfei.progressbar.ConsoleProgressBarConsumer;
import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.ProgressBarBuilder;
import me.tongfei.progressbar.ProgressBarStyle;
import org.jspecify.annotations.Nullable;

/** Shows the progress of a long command on standard error. Any thread may call it. */
public final class Progress implements AutoCloseable {

    public static final long UNKNOWN_BYTES = -1;

    private static final int BAR_COLUMNS = 78;
    private static final int UPDATE_MILLIS = 200;
    private static final long MIB = 1 << 20;
    private static final long LINE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final CliStreams streams;
    private final String task;
    private final long total;
    private final boolean countsBytes;
    private final @Nullable ProgressBar bar;
    private long done;
    private long lineNanos = System.nanoTime();

    private Progress(
            CliStreams streams, String task, long total, boolean countsBytes, boolean wantsBar) {
        this.streams = streams;
        this.task = task;
        this.total = total;
        this.countsBytes = countsBytes;
        this.bar =
                wantsBar && streams.errIsTerminal()
                        ? Bars.create(streams, task, total, countsBytes)
                        : null;
    }

    /** Counts entries: in a bar on a terminal, and otherwise in a line every ten seconds. */
    public static Progress ofEntries(CliStreams streams, String task, long total) {
        return new Progress(streams, task, total, false, total > 0);
    }

    /** Counts the bytes of an input in a bar on a terminal, unless the input is being typed. */
    public static Progress ofInput(CliStreams streams, String task, long sizeBytes) {
        boolean isTyped = streams.inIsTerminal() && sizeBytes == UNKNOWN_BYTES;
        return new Progress(streams, task, sizeBytes, true, !isTyped);
    }

    public synchronized void step(long count) {
        done += count;
        if (bar != null) {
            bar.stepTo(done);
        } else if (!countsBytes && System.nanoTime() - lineNanos >= LINE_NANOS) {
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

    /** A class of its own, so that the optional library is loaded only on a terminal. */
    private static final class Bars {
        static ProgressBar create(
                CliStreams streams, String task, long total, boolean countsBytes) {
            ProgressBarBuilder builder =
                    new ProgressBarBuilder()
                            .setTaskName(task)
                            .setStyle(ProgressBarStyle.ASCII)
                            .setInitialMax(total)
                            .setUpdateIntervalMillis(UPDATE_MILLIS)
                            .setConsumer(
                                    new ConsoleProgressBarConsumer(streams.err(), BAR_COLUMNS));
            return (countsBytes ? builder.setUnit(" MiB", MIB) : builder).build();
        }
    }
}
