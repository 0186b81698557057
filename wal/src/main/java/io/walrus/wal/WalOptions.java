package io.walrus.wal;

import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * The settings of a log. Start with {@link #in(Path)}, which has the defaults. Instances are
 * immutable, so each method that changes a setting returns a new instance. A value that is out of
 * range causes an {@link IllegalArgumentException}.
 *
 * @param dir the log directory, which is created if it does not exist
 * @param namespace the name of a subdirectory of {@code dir} that holds an independent log. The
 *     default is an empty string, which uses {@code dir} itself.
 * @param fsync when appends become durable. The default is {@link FsyncPolicy#every} with 200 ms.
 * @param reads when a consuming read stores its cursor. The default is {@link
 *     ReadConsistency#atMostOnce()}.
 * @param backend how files are read and written. The default is {@link Backend#AUTO}.
 * @param fileBytes the full size of a topic file, from 64 KiB to 1 GiB. The first files of a topic
 *     are smaller. The default is 64 MiB.
 * @param entryBytesMax the maximum size of a payload, from 1 byte to 1 GiB. The default is 64 MiB.
 * @param topicNameLengthMax the maximum length of a topic or cursor name, from 1 to 300 characters.
 *     The default is 128.
 * @param retention the retention of topics that have none of their own. The default is {@link
 *     Retention#FOREVER}.
 * @param retentionByTopic the retention of individual topics, by name. It is empty by default.
 * @param inFlightMax the maximum number of asynchronous appends in flight, across all topics.
 *     Further appends fail with {@code BUSY}. The default is 262,144.
 * @param inFlightBytesMax the maximum total size of those appends in bytes, including headers. An
 *     append may be larger if no other is in flight. The default is 256 MiB.
 * @param openFilesMax the number of topic files to keep open, at least 16. Near this limit, the log
 *     closes the least recently used files, and reopens them when needed. An unmapped file with
 *     unsynced data stays open until the log has synced it, and appends wait for that sync if the
 *     limit is exceeded by half. The default is 4,096.
 * @param spin the maximum time that a thread spins while it waits for a sync under {@link
 *     FsyncPolicy#each()}, from 0 to 10 ms. Spinning saves a wake-up, which can take as long as a
 *     fast sync. Threads spin only if few of them are appending and a sync takes at most half of
 *     this time, and they yield to any other thread. If many are appending, each yields twice and
 *     then sleeps. With zero, threads sleep immediately, which saves CPU time but lowers
 *     throughput. The default is 600 µs.
 * @param reservedBytes the disk space to reserve so that cursors and the topics selected by {@code
 *     reservedFor} keep working on a full disk, from 0 to 1 GiB. The default is 0.
 * @param reservedFor the name prefix of the topics that may use the reserve. The log keeps their
 *     files small. The default is an empty string, which selects no topics.
 * @param observer receives the log's events. The default is {@link WalObserver#NONE}.
 * @param clock the clock for entry timestamps and for retention by age. The default is the system
 *     clock, whose jumps cannot expire entries until they have lasted ten minutes. Any other clock
 *     is trusted immediately.
 * @param replica whether the timestamps that callers supply are stored regardless of the log's own
 *     clock, so that logs which receive the same batches have the same timestamps. Each timestamp
 *     that is more than a minute earlier than the previous one then starts a new file. The default
 *     is false.
 */
public record WalOptions(
        Path dir,
        String namespace,
        FsyncPolicy fsync,
        ReadConsistency reads,
        Backend backend,
        long fileBytes,
        int entryBytesMax,
        int topicNameLengthMax,
        Retention retention,
        Map<String, Retention> retentionByTopic,
        int inFlightMax,
        long inFlightBytesMax,
        int openFilesMax,
        Duration spin,
        long reservedBytes,
        String reservedFor,
        WalObserver observer,
        Clock clock,
        boolean replica) {

    /** The default of {@link #fileBytes()}: 64 MiB. */
    public static final long FILE_BYTES_DEFAULT = 64L << 20;

    /** The default of {@link #entryBytesMax()}: 64 MiB. */
    public static final int ENTRY_BYTES_MAX_DEFAULT = 64 << 20;

    /** The default of {@link #topicNameLengthMax()}: 128 characters. */
    public static final int TOPIC_NAME_LENGTH_MAX_DEFAULT = 128;

    /** The default of {@link #inFlightMax()}: 262,144 appends. */
    public static final int IN_FLIGHT_MAX_DEFAULT = 1 << 18;

    /** The default of {@link #inFlightBytesMax()}: 256 MiB. */
    public static final long IN_FLIGHT_BYTES_MAX_DEFAULT = 256L << 20;

    /** The default of {@link #openFilesMax()}: 4,096 files. */
    public static final int OPEN_FILES_MAX_DEFAULT = 4096;

    /** The default of {@link #spin()}: 600 µs. */
    public static final Duration SPIN_DEFAULT = Duration.ofNanos(600_000);

    private static final Duration SPIN_MAX = Duration.ofMillis(10);

    /**
     * Creates options from all settings. {@link #in(Path)} is usually more convenient.
     *
     * @throws IllegalArgumentException if a value is out of range
     */
    public WalOptions {
        Objects.requireNonNull(dir, "dir");
        Objects.requireNonNull(namespace, "namespace");
        Objects.requireNonNull(fsync, "fsync");
        Objects.requireNonNull(reads, "reads");
        Objects.requireNonNull(backend, "backend");
        Objects.requireNonNull(retention, "retention");
        Objects.requireNonNull(spin, "spin");
        Objects.requireNonNull(reservedFor, "reservedFor");
        Objects.requireNonNull(observer, "observer");
        Objects.requireNonNull(clock, "clock");
        retentionByTopic = Map.copyOf(retentionByTopic);
        require(
                64 << 10 <= fileBytes && fileBytes <= 1 << 30,
                "fileBytes must be between 64 KiB and 1 GiB",
                fileBytes);
        require(
                1 <= entryBytesMax && entryBytesMax <= 1 << 30,
                "entryBytesMax must be between 1 byte and 1 GiB",
                entryBytesMax);
        require(
                1 <= topicNameLengthMax && topicNameLengthMax <= 300,
                "topicNameLengthMax must be between 1 and 300",
                topicNameLengthMax);
        require(1 <= inFlightMax, "inFlightMax must be at least 1", inFlightMax);
        require(1 <= inFlightBytesMax, "inFlightBytesMax must be at least 1", inFlightBytesMax);
        require(16 <= openFilesMax, "openFilesMax must be at least 16", openFilesMax);
        require(
                0 <= reservedBytes && reservedBytes <= 1 << 30,
                "reservedBytes must be between 0 and 1 GiB",
                reservedBytes);
        if (spin.isNegative() || spin.compareTo(SPIN_MAX) > 0) {
            throw new IllegalArgumentException("spin must be between 0 and 10 ms, got " + spin);
        }
    }

    /** Creates options that do not reserve any disk space. */
    public WalOptions(
            Path dir,
            String namespace,
            FsyncPolicy fsync,
            ReadConsistency reads,
            Backend backend,
            long fileBytes,
            int entryBytesMax,
            int topicNameLengthMax,
            Retention retention,
            Map<String, Retention> retentionByTopic,
            int inFlightMax,
            long inFlightBytesMax,
            int openFilesMax,
            Duration spin,
            WalObserver observer,
            Clock clock) {
        this(
                dir,
                namespace,
                fsync,
                reads,
                backend,
                fileBytes,
                entryBytesMax,
                topicNameLengthMax,
                retention,
                retentionByTopic,
                inFlightMax,
                inFlightBytesMax,
                openFilesMax,
                spin,
                0,
                "",
                observer,
                clock);
    }

    /** Creates options for a log that is not a replica. */
    public WalOptions(
            Path dir,
            String namespace,
            FsyncPolicy fsync,
            ReadConsistency reads,
            Backend backend,
            long fileBytes,
            int entryBytesMax,
            int topicNameLengthMax,
            Retention retention,
            Map<String, Retention> retentionByTopic,
            int inFlightMax,
            long inFlightBytesMax,
            int openFilesMax,
            Duration spin,
            long reservedBytes,
            String reservedFor,
            WalObserver observer,
            Clock clock) {
        this(
                dir,
                namespace,
                fsync,
                reads,
                backend,
                fileBytes,
                entryBytesMax,
                topicNameLengthMax,
                retention,
                retentionByTopic,
                inFlightMax,
                inFlightBytesMax,
                openFilesMax,
                spin,
                reservedBytes,
                reservedFor,
                observer,
                clock,
                false);
    }

    private static void require(boolean ok, String rule, long found) {
        if (!ok) {
            throw new IllegalArgumentException(rule + ", got " + found);
        }
    }

    /** Returns the default options for a log in the given directory. */
    public static WalOptions in(Path dir) {
        return new WalOptions(
                dir,
                "",
                FsyncPolicy.every(Duration.ofMillis(200)),
                ReadConsistency.atMostOnce(),
                Backend.AUTO,
                FILE_BYTES_DEFAULT,
                ENTRY_BYTES_MAX_DEFAULT,
                TOPIC_NAME_LENGTH_MAX_DEFAULT,
                Retention.FOREVER,
                Map.of(),
                IN_FLIGHT_MAX_DEFAULT,
                IN_FLIGHT_BYTES_MAX_DEFAULT,
                OPEN_FILES_MAX_DEFAULT,
                SPIN_DEFAULT,
                WalObserver.NONE,
                Clock.systemUTC());
    }

    /**
     * Returns the directory that holds the log's files: the namespace's subdirectory, or {@link
     * #dir()} if there is no namespace.
     */
    public Path directory() {
        return namespace.isEmpty() ? dir : dir.resolve(namespace);
    }

    /** Returns the retention that applies to a topic: its own, or else {@link #retention()}. */
    public Retention retentionOf(String topic) {
        return retentionByTopic.getOrDefault(topic, retention);
    }

    /**
     * Returns a copy that keeps the log in the given subdirectory of {@link #dir()}. The name
     * follows the rules for topic names, and {@link Wal#open(WalOptions)} checks it.
     */
    public WalOptions namespace(String value) {
        return with(draft -> draft.namespace = value);
    }

    /** Returns a copy with the given fsync policy. */
    public WalOptions fsync(FsyncPolicy value) {
        return with(draft -> draft.fsync = value);
    }

    /** Returns a copy with the given consistency for consuming reads. */
    public WalOptions reads(ReadConsistency value) {
        return with(draft -> draft.reads = value);
    }

    /** Returns a copy with the given storage backend. */
    public WalOptions backend(Backend value) {
        return with(draft -> draft.backend = value);
    }

    /** Returns a copy with the given full size of a topic file, from 64 KiB to 1 GiB. */
    public WalOptions fileBytes(long value) {
        return with(draft -> draft.fileBytes = value);
    }

    /** Returns a copy with the given maximum payload size, from 1 byte to 1 GiB. */
    public WalOptions entryBytesMax(int value) {
        return with(draft -> draft.entryBytesMax = value);
    }

    /** Returns a copy with the given maximum length of topic and cursor names, from 1 to 300. */
    public WalOptions topicNameLengthMax(int value) {
        return with(draft -> draft.topicNameLengthMax = value);
    }

    /** Returns a copy with the given retention for all topics that have none of their own. */
    public WalOptions retention(Retention value) {
        return with(draft -> draft.retention = value);
    }

    /**
     * Returns a copy with the given limits on asynchronous appends in flight.
     *
     * @param appendsMax the maximum number of appends, at least 1
     * @param bytesMax their maximum total size in bytes, at least 1
     */
    public WalOptions inFlight(int appendsMax, long bytesMax) {
        return with(
                draft -> {
                    draft.inFlightMax = appendsMax;
                    draft.inFlightBytesMax = bytesMax;
                });
    }

    /** Returns a copy with the given limit on open topic files, which must be at least 16. */
    public WalOptions openFilesMax(int value) {
        return with(draft -> draft.openFilesMax = value);
    }

    /**
     * Returns how many topic files may be open until the next sync, given a value of {@link
     * #openFilesMax()}. Beyond that, appends wait for the sync.
     */
    public static long openFilesPeak(int openFilesMax) {
        return (long) openFilesMax + Math.max(256, openFilesMax / 2);
    }

    /**
     * Returns a copy with the given maximum time that a thread spins while it waits for a sync, up
     * to 10 ms. Zero disables spinning.
     */
    public WalOptions spin(Duration value) {
        return with(draft -> draft.spin = value);
    }

    /**
     * Returns a copy that reserves disk space, so that cursors and selected topics keep working
     * when the disk is full.
     *
     * @param bytes the size of the reserve, from 0 to 1 GiB
     * @param topicPrefix the name prefix of the topics that may use the reserve, or an empty string
     *     for none
     */
    public WalOptions reserve(long bytes, String topicPrefix) {
        return with(
                draft -> {
                    draft.reservedBytes = bytes;
                    draft.reservedFor = topicPrefix;
                });
    }

    /** Returns a copy with the given value of {@link #replica()}. */
    public WalOptions replica(boolean value) {
        return with(draft -> draft.replica = value);
    }

    /** Returns a copy that reports events to the given observer. */
    public WalOptions observer(WalObserver value) {
        return with(draft -> draft.observer = value);
    }

    /** Returns a copy that uses the given clock for timestamps and for retention by age. */
    public WalOptions clock(Clock value) {
        return with(draft -> draft.clock = value);
    }

    /**
     * Returns a copy with the given retention for one topic, which overrides {@link #retention()}.
     */
    public WalOptions retention(String topic, Retention value) {
        Map<String, Retention> all = new HashMap<>(retentionByTopic);
        all.put(Objects.requireNonNull(topic, "topic"), Objects.requireNonNull(value, "retention"));
        return with(draft -> draft.retentionByTopic = all);
    }

    private WalOptions with(Consumer<Draft> change) {
        var draft = new Draft(this);
        change.accept(draft);
        return draft.done();
    }

    /** All options, one of which is about to change. */
    private static final class Draft {
        private Path dir;
        private String namespace;
        private FsyncPolicy fsync;
        private ReadConsistency reads;
        private Backend backend;
        private long fileBytes;
        private int entryBytesMax;
        private int topicNameLengthMax;
        private Retention retention;
        private Map<String, Retention> retentionByTopic;
        private int inFlightMax;
        private long inFlightBytesMax;
        private int openFilesMax;
        private Duration spin;
        private long reservedBytes;
        private String reservedFor;
        private WalObserver observer;
        private Clock clock;
        private boolean replica;

        Draft(WalOptions from) {
            dir = from.dir;
            namespace = from.namespace;
            fsync = from.fsync;
            reads = from.reads;
            backend = from.backend;
            fileBytes = from.fileBytes;
            entryBytesMax = from.entryBytesMax;
            topicNameLengthMax = from.topicNameLengthMax;
            retention = from.retention;
            retentionByTopic = from.retentionByTopic;
            inFlightMax = from.inFlightMax;
            inFlightBytesMax = from.inFlightBytesMax;
            openFilesMax = from.openFilesMax;
            spin = from.spin;
            reservedBytes = from.reservedBytes;
            reservedFor = from.reservedFor;
            observer = from.observer;
            clock = from.clock;
            replica = from.replica;
        }

        WalOptions done() {
            return new WalOptions(
                    dir,
                    namespace,
                    fsync,
                    reads,
                    backend,
                    fileBytes,
                    entryBytesMax,
                    topicNameLengthMax,
                    retention,
                    retentionByTopic,
                    inFlightMax,
                    inFlightBytesMax,
                    openFilesMax,
                    spin,
                    reservedBytes,
                    reservedFor,
                    observer,
                    clock,
                    replica);
        }
    }
}
