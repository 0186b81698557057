package io.walrus.cli.connection;

import io.walrus.cli.output.CliFailure;
import io.walrus.client.Entry;
import io.walrus.client.Place;
import io.walrus.client.TopicReader;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.WalrusClient;
import io.walrus.protocol.Partition;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * Hands the entries of a stream from its event loop to a thread that may block, such as one that
 * writes to a pager. It holds at most {@value #ENTRIES_MAX} entries, and stops reading at {@value
 * #BYTES_MAX} bytes.
 */
public final class EntryQueue implements AutoCloseable {

    private static final int ENTRIES_MAX = 1_000;
    private static final int BYTES_MAX = 4 << 20;

    /** An entry, or the end, or the failure that is the end. */
    private record Arrival(Entry entry, Throwable failure) {}

    private final BlockingQueue<Arrival> arrivals = new LinkedBlockingQueue<>();
    private final TopicReader reader;

    // The lock of this object guards these two, and orders the calls that pause and resume.
    private long bytes;
    private boolean isPaused;

    public EntryQueue(TopicReader reader) {
        this.reader = reader;
        reader.exceptionHandler(failure -> arrivals.add(new Arrival(null, failure)));
        reader.endHandler(end -> arrivals.add(new Arrival(null, null)));
        reader.handler(this::add);
    }

    private synchronized void add(Entry entry) {
        arrivals.add(new Arrival(entry, null));
        bytes += entry.payload().length();
        if (arrivals.size() >= ENTRIES_MAX || bytes >= BYTES_MAX) {
            isPaused = true;
            reader.pause();
        }
    }

    private synchronized void onTaken(Entry entry) {
        bytes -= entry.payload().length();
        if (isPaused && arrivals.size() <= ENTRIES_MAX / 2 && bytes <= BYTES_MAX / 2) {
            isPaused = false;
            reader.resume();
        }
    }

    /** Reads the entry at a place, if it exists, in the partition that has this id. */
    public static Optional<Entry> entryAt(
            WalrusClient client, String name, long topicId, Place place) {
        var options = range(name, topicId, place, new Place(place.segment(), place.offset() + 1));
        try (var entries = new EntryQueue(client.reader(name, options.setReadBytesMax(1)))) {
            return entries.take();
        }
    }

    /** The options for reading {@code [start, end)} of one partition. */
    public static TopicReaderOptions range(String name, long topicId, Place start, Place end) {
        return new TopicReaderOptions()
                .setTopicId(topicId)
                .setStart(start)
                .setEnds(Map.of(Partition.of(name).index(), end));
    }

    /** Like {@link #take(Duration)}, but waits without a limit. */
    public Optional<Entry> take() {
        return take(Duration.ofDays(36_500));
    }

    /** Whether the next entry is here already. */
    public boolean isEmpty() {
        return arrivals.isEmpty();
    }

    /**
     * The next entry; empty at the end of the stream, or if none has arrived in that time. What
     * ended the stream early is a {@link CliFailure}.
     */
    public Optional<Entry> take(Duration idle) {
        Arrival arrival = await(idle);
        if (arrival == null) {
            return Optional.empty();
        }
        if (arrival.failure() != null) {
            throw CliFailure.causedBy(arrival.failure());
        }
        if (arrival.entry() != null) {
            onTaken(arrival.entry());
        }
        return Optional.ofNullable(arrival.entry());
    }

    private Arrival await(Duration idle) {
        try {
            return arrivals.poll(idle.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException interrupted) {
            throw CliFailure.interrupted();
        }
    }

    @Override
    public void close() {
        reader.handler(null);
    }
}
