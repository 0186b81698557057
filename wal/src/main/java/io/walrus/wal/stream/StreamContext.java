package io.walrus.wal.stream;

import io.walrus.wal.Retention;
import io.walrus.wal.WalObserver;
import io.walrus.wal.disk.Disk;
import io.walrus.wal.file.FileFactory;
import io.walrus.wal.file.ReservedSpace;
import io.walrus.wal.health.LogHealth;
import io.walrus.wal.thread.EnginePool;
import java.nio.file.Path;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What every stream of a log shares.
 *
 * @param disk the file system
 * @param streamsDir where the streams' directories are
 * @param files makes new files
 * @param reserve disk space for cursors
 * @param preparer runs what may happen off an appender's path
 * @param maker makes big files that an appender waits for, which are not to queue behind those that
 *     are made ahead; small ones the appender makes itself
 * @param health whether anything may be promised
 * @param acks when appends are acknowledged
 * @param completer completes the futures of those that were not acknowledged at once
 * @param inFlight limits asynchronous appends
 * @param dirty who must be forced
 * @param salts random numbers, one per file
 * @param clock dates entries and files
 * @param retention returns the limits of a topic
 * @param observer gets notified of appends
 * @param shared stores the frames of small topics; null in the context of a shared log itself
 */
public record StreamContext(
        Disk disk,
        Path streamsDir,
        FileFactory files,
        ReservedSpace reserve,
        EnginePool preparer,
        EnginePool maker,
        LogHealth health,
        AckPolicy acks,
        FutureCompleter completer,
        InFlightLimit inFlight,
        DirtyFiles dirty,
        java.util.function.IntSupplier salts,
        LogClock clock,
        Function<String, Retention> retention,
        WalObserver observer,
        @Nullable SharedLogs shared) {
    /** Returns this context for topics, which may use the given shared logs. */
    public StreamContext forTopics(
            FileFactory topicFiles,
            Function<String, Retention> limits,
            WalObserver events,
            SharedLogs logs) {
        return new StreamContext(
                disk,
                streamsDir,
                topicFiles,
                reserve,
                preparer,
                maker,
                health,
                acks,
                completer,
                inFlight,
                dirty,
                salts,
                clock,
                limits,
                events,
                logs);
    }
}
