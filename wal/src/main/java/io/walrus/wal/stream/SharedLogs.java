package io.walrus.wal.stream;

import io.walrus.wal.WalException;
import io.walrus.wal.WalOptions;
import io.walrus.wal.file.SharedFiles;
import io.walrus.wal.file.StreamFile;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.format.SharedRecord;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Decides which appends go to a shared log, and holds these logs. Topics that may use the reserve
 * have a shared log of their own. After damage a new log takes over, and the old one is only read.
 *
 * <p>A topic starts in a shared log if many topics exist at its first append. Once it is large or
 * busy, it continues in files of its own, and its earlier frames stay where they are.
 *
 * <p>Thread-safe. The monitor is held while a shared log is created.
 *
 * <p>A topic continues in files of its own, and its earlier entries stay where they are, as soon as
 * one of these applies:
 *
 * <ul>
 *   <li>It has written 4 MiB, or 16 KiB if it has a retention limit.
 *   <li>One append is larger than 64 KiB.
 *   <li>It has written 64 KiB and accounts for more than 1/64 of the shared writes.
 *   <li>It has written 16 KiB, and the tables that locate shared entries fill an eighth of the
 *       heap. They take 16 to 24 bytes per append.
 * </ul>
 *
 * <p>Deleted and truncated entries are removed from shared files in the background, once they take
 * at least 1 MiB and a third of the space. The log reserves up to 32 MiB so that this works on a
 * full disk.
 */
public final class SharedLogs {

    /** The cleaner copies one file at a time, and needs that much space on a full disk. */
    public static final int FILE_BYTES_MAX = 16 << 20;

    private static final int TOPIC_BYTES_MAX = 4 << 20;

    /** For topics with retention, which deletes whole files, and when the heap is short. */
    private static final int TOPIC_BYTES_MIN = 16 << 10;

    private static final int FRAME_BYTES_MAX = 64 << 10;

    /** A topic is busy if it writes more than this fraction of its shared log. */
    private static final int BUSY_PART = 64;

    private static final int TABLES_PART_OF_HEAP = 8;

    private final StreamContext context;
    private final WalOptions options;
    private final SharedFiles files;
    private final IntSupplier topics;
    private final ToLongFunction<String> creator;
    private final int frameBytesMax;
    private final long tableBytesMax = Runtime.getRuntime().maxMemory() / TABLES_PART_OF_HEAP;
    private final List<SharedLog> logs = new CopyOnWriteArrayList<>();
    private volatile @Nullable SharedLog plain;
    private volatile @Nullable SharedLog reserved;
    private volatile int topicsMax = Integer.MAX_VALUE;

    /**
     * @param context the context of the shared logs' own streams
     * @param topics returns the current number of topics
     * @param creator adds a stream to the catalog and returns its id
     */
    public SharedLogs(
            StreamContext context,
            WalOptions options,
            SharedFiles files,
            IntSupplier topics,
            ToLongFunction<String> creator) {
        this.context = context;
        this.options = options;
        this.files = files;
        this.topics = topics;
        this.creator = creator;
        this.frameBytesMax = (int) Math.min(FRAME_BYTES_MAX, options.fileBytes() / 4);
    }

    /** Sets the number of topics above which new ones start in a shared log. */
    public void shareAbove(int count) {
        topicsMax = count;
    }

    public StreamContext context() {
        return context;
    }

    public SharedFiles files() {
        return files;
    }

    /** Returns a live view of the shared logs, oldest first. */
    public List<SharedLog> all() {
        return logs;
    }

    public List<Stream> streams() {
        return logs.stream().map(SharedLog::stream).toList();
    }

    /** Adds a shared log. They must be added in the order of their ids. */
    public SharedLog add(Stream stream, boolean isWritable) {
        var log = new SharedLog(stream, files, this::sizeReserve);
        logs.add(log);
        if (log.isReserved()) {
            reserved = isWritable ? log : null;
        } else {
            plain = isWritable ? log : null;
        }
        return log;
    }

    /** Whether a log has been replaced because of damage. */
    public boolean isRetired(SharedLog log) {
        return log != active(log.isReserved());
    }

    private @Nullable SharedLog active(boolean isReserved) {
        return isReserved ? reserved : plain;
    }

    /** Returns the log that takes appends, and creates it if necessary. */
    public SharedLog writable(boolean isReserved) {
        SharedLog log = active(isReserved);
        return log == null ? create(isReserved) : log;
    }

    private synchronized SharedLog create(boolean isReserved) {
        SharedLog log = active(isReserved);
        if (log != null) {
            return log;
        }
        String name =
                LogLayout.sharedLog(
                        isReserved, logs.isEmpty() ? 0 : logs.get(logs.size() - 1).stream().id());
        return add(new Stream(context, creator.applyAsLong(name), name), true);
    }

    /** Reserves enough space to copy the largest file, with the indexes of the copy. */
    public synchronized void sizeReserve() {
        long largest = 0;
        for (SharedLog log : logs) {
            for (StreamFile file : log.stream().chain().files()) {
                largest = Math.max(largest, file.sizeBytes());
            }
        }
        context.reserve().keepForCleaning(2 * largest);
    }

    /**
     * Writes a topic's next frame to a shared log, under the topic's lock.
     *
     * @return false if the frame belongs in a file of the topic's own; nothing was written then
     */
    boolean append(Stream topic, FrameBody body, long timestampMillis) {
        boolean isReserved = topic.chain().mayUseReserve();
        if (!shares(topic, body, active(isReserved))) {
            return false;
        }
        try {
            append(writable(isReserved), topic, body, timestampMillis);
            return true;
        } catch (WalException refused) {
            if (refused.kind() == WalException.Kind.FULL) {
                options.observer().full(topic.name());
            }
            throw refused;
        }
    }

    private void append(SharedLog log, Stream topic, FrameBody body, long timestampMillis) {
        long offset = topic.nextOffset();
        StreamFile file = topic.chain().last();
        if (file == null) {
            file = files.begin(context.streamsDir(), topic.id(), offset, timestampMillis);
            topic.chain().found(new StreamFile[] {file}, 0);
        }
        var record =
                new SharedRecord(body.flags(), body.count(), topic.id(), offset, timestampMillis);
        int end = log.append(Objects.requireNonNull(file.shared()), record, body);
        file.sharedUpTo(offset + body.count(), end);
    }

    /** Runs an append only if it will merely copy into a shared log's memory, or returns null. */
    <T> @Nullable T atOnce(Stream topic, FrameBody body, Supplier<T> append) {
        SharedLog log = active(topic.chain().mayUseReserve());
        return log != null && shares(topic, body, log) ? log.atOnce(body, append) : null;
    }

    private boolean shares(Stream topic, FrameBody body, @Nullable SharedLog log) {
        if (body.bytes() > frameBytesMax) {
            return false;
        }
        StreamFile file = topic.chain().last();
        if (file == null) {
            return topics.getAsInt() > topicsMax;
        }
        int used = file.usedBytes();
        if (used < TOPIC_BYTES_MIN) {
            return true;
        }
        long logBytes = log == null ? 0 : log.writtenBytes();
        return used < Math.min(TOPIC_BYTES_MAX, options.fileBytes())
                && files.tableBytes() < tableBytesMax
                && !topic.chain().hasRetention()
                && !Objects.requireNonNull(file.shared())
                        .isBusy(used, logBytes, frameBytesMax, BUSY_PART);
    }
}
