package io.walrus.cli.output;

import io.walrus.cli.CliStreams;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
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

    enum Unit {
        ENTRIES,
        FILES,
        BYTES
    }

    private final CliStreams streams;
    private final String task;
    private final Unit unit;
    private final LongSupplier nanoClock;
    private final @Nullable ProgressBar bar;
    private long total;
    private long done;
    private long lineNanos;
    private String lastLine = "";

    Progress(CliStreams streams, String task, long total, Unit unit, LongSupplier nanoClock) {
        this.streams = streams;
        this.task = task;
        this.total = total;
        this.unit = unit;
        this.nanoClock = nanoClock;
        this.lineNanos = nanoClock.getAsLong();
        boolean isTyped = streams.inIsTerminal() && total == UNKNOWN_BYTES;
        this.bar =
                streams.errIsTerminal() && (unit == Unit.BYTES ? !isTyped : total > 0)
                        ? Bars.create(streams, task, total, unit)
                        : null;
    }

    /** Counts entries: in a bar on a terminal, and otherwise in a line every ten seconds. */
    public static Progress ofEntries(CliStreams streams, String task, long total) {
        return new Progress(streams, task, total, Unit.ENTRIES, System::nanoTime);
    }

    /** Like {@link #ofEntries}, for files. */
    public static Progress ofFiles(CliStreams streams, String task, long total) {
        return new Progress(streams, task, total, Unit.FILES, System::nanoTime);
    }

    /** Counts the bytes of an input in a bar on a terminal, unless the input is being typed. */
    public static Progress ofInput(CliStreams streams, String task, long sizeBytes) {
        return new Progress(streams, task, sizeBytes, Unit.BYTES, System::nanoTime);
    }

    public synchronized void step(long count) {
        done += count;
        if (bar != null) {
            bar.stepTo(done);
        } else if (unit != Unit.BYTES && nanoClock.getAsLong() - lineNanos >= LINE_NANOS) {
            printLine();
        }
    }

    /** Corrects the total. The count is negative if there is less to do than expected. */
    public synchronized void addToTotal(long count) {
        total += count;
        if (bar != null) {
            bar.maxHint(total);
        }
    }

    /** A task that has printed lines ends with one that shows how far it got. */
    @Override
    public synchronized void close() {
        if (bar != null) {
            bar.close();
            streams.err().println();
        } else if (!lastLine.isEmpty() && !lastLine.equals(line())) {
            printLine();
        }
    }

    private void printLine() {
        lineNanos = nanoClock.getAsLong();
        lastLine = line();
        streams.err().println(lastLine);
    }

    private String line() {
        return String.format(
                Locale.ROOT,
                "%s: %d%% (%,d of %,d %s)",
                task,
                done < total ? 100 * done / total : 100,
                done,
                total,
                nameOf(unit));
    }

    private static String nameOf(Unit unit) {
        return unit.name().toLowerCase(Locale.ROOT);
    }

    /** A class of its own, so that the optional library is loaded only on a terminal. */
    private static final class Bars {
        static ProgressBar create(CliStreams streams, String task, long total, Unit unit) {
            var consumer =
                    new ConsoleProgressBarConsumer(streams.err(), BAR_COLUMNS) {
                        // Progress ends the line itself, because the library does not after a very
                        // short task.
                        @Override
                        public void close() {}
                    };
            ProgressBarBuilder builder =
                    new ProgressBarBuilder()
                            .setTaskName(task)
                            .setStyle(ProgressBarStyle.ASCII)
                            .setInitialMax(total)
                            .setUpdateIntervalMillis(UPDATE_MILLIS)
                            .setConsumer(consumer);
            return (unit == Unit.BYTES
                            ? builder.setUnit(" MiB", MIB)
                            : builder.setUnit(" " + nameOf(unit), 1))
                    .build();
        }
    }
}
