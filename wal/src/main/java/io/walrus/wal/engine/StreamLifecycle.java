package io.walrus.wal.engine;

import io.walrus.wal.WalException;
import io.walrus.wal.WalOptions;
import io.walrus.wal.catalog.StreamRecord;
import io.walrus.wal.commit.Flusher;
import io.walrus.wal.disk.Closeables;
import io.walrus.wal.file.StreamFile;
import io.walrus.wal.format.CatalogRecord;
import io.walrus.wal.stream.FileChain;
import io.walrus.wal.stream.SharedLog;
import io.walrus.wal.stream.Stream;
import io.walrus.wal.stream.TopicNaming;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Seals, deletes and truncates streams. Syncs run on the flusher while the caller waits. The
 * catalogue is synced before any file is removed.
 *
 * <p>Seals and deletions are queued. The flusher takes all that wait, from every caller, and makes
 * them durable with one sync of the catalogue. The caller removes the files of deleted streams
 * itself, so that no sync waits for that.
 */
public final class StreamLifecycle implements TopicNaming {
    /** Other work gets the flusher after it has recorded this many deletions of one caller. */
    private static final int DELETIONS_AT_ONCE = 1_024;

    private final Engine engine;
    private final Queue<Change> seals = new ConcurrentLinkedQueue<>();
    private final Queue<Change> deletions = new ConcurrentLinkedQueue<>();

    /** A seal or a deletion. Its caller reads the result after the flusher has run. */
    private static final class Change {
        final Stream stream;
        final long endOffset;
        boolean isWritten;

        /** This change has deleted the stream, so its caller must remove the files. */
        boolean hasDeleted;

        @Nullable WalException refusal;

        Change(Stream stream, long endOffset) {
            this.stream = stream;
            this.endOffset = endOffset;
        }
    }

    private interface Batch {
        void apply(List<Change> changes) throws IOException;
    }

    public StreamLifecycle(Engine engine) {
        this.engine = engine;
    }

    /** Freezes a stream at its exact end; durable when this returns. Again: the same end. */
    public long seal(Stream stream) {
        throwAny(sealAll(List.of(stream)));
        return stream.visibleEnd();
    }

    /** Seals streams with shared syncs, and returns the failures by topic name. */
    public Map<String, WalException> sealAll(Collection<Stream> streams) {
        Map<String, WalException> refusals = new LinkedHashMap<>();
        List<Stream> open = streams.stream().filter(stream -> !stream.isSealRecorded()).toList();
        if (!open.isEmpty()) {
            try {
                engine.whileOpen(() -> seal(open, refusals));
            } catch (WalException refused) {
                open.forEach(stream -> refusals.putIfAbsent(stream.name(), refused));
            }
        }
        return refusals;
    }

    private void seal(List<Stream> streams, Map<String, WalException> refusals) {
        List<Change> changes = new ArrayList<>();
        for (Stream stream : streams) {
            try {
                changes.add(new Change(stream, stream.stopForSeal()));
            } catch (WalException refused) {
                refusals.put(stream.name(), refused);
            }
        }
        if (changes.isEmpty()) {
            return;
        }
        if (engine.isAckDelayed()) {
            engine.awaitAcks();
        }
        submit(changes, seals, this::recordSeals, refusals);
        for (Change change : changes) {
            if (change.refusal != null
                    && !engine.health().isFailed()
                    && !change.stream.isSealRecorded()) {
                change.stream.unseal();
            }
        }
    }

    private void submit(
            List<Change> changes,
            Queue<Change> queue,
            Batch batch,
            Map<String, WalException> refusals) {
        queue.addAll(changes);
        engine.flusher().call(() -> drain(queue, batch));
        for (Change change : changes) {
            if (change.refusal != null) {
                engine.health().reported();
                refusals.put(change.stream.name(), change.refusal);
            }
        }
    }

    /** The queue is empty if an earlier task has taken this caller's changes as well. */
    private void drain(Queue<Change> queue, Batch batch) {
        List<Change> changes = new ArrayList<>();
        for (Change next = queue.poll(); next != null; next = queue.poll()) {
            changes.add(next);
        }
        try {
            batch.apply(changes);
        } catch (WalException refused) {
            refuse(changes, refused);
        } catch (IOException | RuntimeException | Error unexpected) {
            refuse(changes, engine.health().fail(unexpected));
        }
    }

    private void refuse(List<Change> changes, WalException cause) {
        for (Change change : changes) {
            if (change.refusal == null) {
                // A record that was written may be on disk, whatever stopped its sync.
                change.refusal = change.isWritten ? engine.health().fail(cause) : cause;
            }
        }
    }

    private static void throwAny(Map<String, WalException> refusals) {
        if (!refusals.isEmpty()) {
            throw refusals.values().iterator().next();
        }
    }

    private void recordSeals(List<Change> changes) throws IOException {
        List<Change> due =
                changes.stream()
                        .filter(one -> !one.stream.isSealRecorded() && !one.stream.isDeleted())
                        .toList();
        if (due.isEmpty()) {
            return;
        }
        finalSync(() -> engine.syncer().syncStreams(streamsOf(due)));
        for (Change change : record(CatalogRecord.Kind.SEALED, due)) {
            Stream stream = change.stream;
            if (!stream.isSealRecorded()) {
                stream.sealRecorded();
                giveBackTheRest(stream);
                engine.options().observer().sealed(stream.name(), change.endOffset);
            }
        }
    }

    private static Set<Stream> streamsOf(List<Change> changes) {
        Set<Stream> streams = new LinkedHashSet<>();
        changes.forEach(change -> streams.add(change.stream));
        return streams;
    }

    /** Writes the changes to the catalogue, syncs it once, and returns those that it accepted. */
    private List<Change> record(CatalogRecord.Kind kind, List<Change> changes) {
        Map<Stream, Change> firsts = new HashMap<>();
        List<Change> written = new ArrayList<>();
        for (Change change : changes) {
            Change first = firsts.putIfAbsent(change.stream, change);
            if (first != null) {
                change.isWritten = first.isWritten;
                change.refusal = first.refusal;
                continue;
            }
            try {
                engine.changeCatalog(
                        () ->
                                engine.catalog()
                                        .changeUnforced(
                                                kind, change.stream.id(), change.endOffset));
                change.isWritten = true;
                written.add(change);
            } catch (WalException refused) {
                change.refusal = refused;
            }
        }
        if (!written.isEmpty()) {
            engine.changeCatalog(engine.catalog()::force);
        }
        return written;
    }

    /** The seal is durable: a disk that takes nothing back undoes nothing. */
    private void giveBackTheRest(Stream stream) {
        FileChain chain = stream.chain();
        try {
            engine.syncer()
                    .exclusively(
                            () -> {
                                chain.finish();
                                chain.seal(engine.sealedFiles());
                                engine.dirty().purgeAfter(1);
                            });
            engine.unloadSoon(stream);
        } catch (IOException later) {
            engine.options().observer().leftBehind(chain.dir(), later);
        }
    }

    /** A failed sync fails the log, whatever it was for. */
    private void finalSync(Flusher.Work sync) throws IOException {
        engine.health().requireHealthyToSync();
        try {
            sync.run();
        } catch (IOException | RuntimeException | Error failed) {
            throw engine.health().fail(failed);
        }
    }

    /**
     * Durable when this returns. Cursors that are being moved come first: the catalogue gives their
     * slots to others.
     */
    public void delete(Stream stream) {
        throwAny(deleteAll(List.of(stream)));
    }

    /** Deletes streams with shared syncs, and returns the failures by topic name. */
    public Map<String, WalException> deleteAll(List<Stream> streams) {
        Map<String, WalException> refusals = new LinkedHashMap<>();
        for (int from = 0; from < streams.size(); from += DELETIONS_AT_ONCE) {
            delete(
                    streams.subList(from, Math.min(streams.size(), from + DELETIONS_AT_ONCE)),
                    refusals);
        }
        engine.cleaner().nowIfShortOfSpace();
        return refusals;
    }

    private void delete(List<Stream> streams, Map<String, WalException> refusals) {
        List<Change> changes = new ArrayList<>();
        try {
            engine.health().requireHealthy();
            for (Stream stream : streams) {
                stream.markDeleted(true);
                changes.add(new Change(stream, 0));
                // Not while the log is kept open: a move that waits for the same may be behind a
                // close.
                engine.streamCursors().awaitMoves(stream);
            }
            engine.whileOpen(
                    () -> {
                        submit(changes, deletions, this::recordDeletions, refusals);
                        removeFiles(changes);
                    });
        } catch (WalException refused) {
            streams.forEach(stream -> refusals.putIfAbsent(stream.name(), refused));
        }
        for (Change change : changes) {
            if (refusals.containsKey(change.stream.name())) {
                change.stream.markDeleted(!isListed(change.stream) || engine.health().isFailed());
            }
        }
    }

    private boolean isListed(Stream stream) {
        return engine.find(stream.name()) == stream;
    }

    private void recordDeletions(List<Change> changes) throws IOException {
        List<Change> due = changes.stream().filter(one -> isListed(one.stream)).toList();
        List<Change> recorded = record(CatalogRecord.Kind.DELETED, due);
        engine.syncer().exclusively(() -> forget(recorded));
    }

    private void forget(List<Change> deleted) {
        for (Change change : deleted) {
            change.hasDeleted = true;
            engine.forget(change.stream);
            change.stream.markRemoved();
            engine.streamCursors().forget(change.stream);
        }
        engine.dirty().purgeAfter(deleted.size());
    }

    private void removeFiles(List<Change> changes) {
        List<Stream> deleted =
                changes.stream().filter(one -> one.hasDeleted).map(one -> one.stream).toList();
        try {
            for (Stream stream : deleted) {
                removeFiles(stream);
                engine.options().observer().deleted(stream.name());
            }
            if (!deleted.isEmpty()) {
                afterRemoval();
            }
        } catch (RuntimeException | Error unexpected) {
            // The log no longer lists these streams, so nothing else would close their files.
            deleted.forEach(stream -> Closeables.allAfter(unexpected, stream::closeFiles));
            WalException failed = engine.health().fail(unexpected);
            engine.health().reported();
            throw failed;
        }
    }

    /** Deletes a shared log that has no live records. Runs on the flusher. */
    void removeSharedLog(SharedLog log) {
        Stream stream = log.stream();
        engine.changeCatalog(() -> engine.catalog().deleted(stream.id()));
        engine.sharedLogs().all().remove(log);
        stream.markRemoved();
        removeFiles(stream);
        engine.dirty().purgeAfter(1);
        afterRemoval();
    }

    /** The deletion is recorded, so the next opening removes what cannot be removed now. */
    private void removeFiles(Stream stream) {
        FileChain chain = stream.chain();
        try {
            stream.closeFiles();
            FileChain.removeDirectory(engine.disk(), chain.dir());
        } catch (IOException later) {
            engine.options().observer().leftBehind(chain.dir(), later);
        }
    }

    /** Gives up entries before an offset; whole files go at once. Durable when this returns. */
    public void truncateBefore(Stream stream, long offset) {
        if (offset > stream.visibleEnd()) {
            throw new WalException(
                    WalException.Kind.OUT_OF_RANGE,
                    "the offset in topic %s must be at most %d, got %d"
                            .formatted(stream.name(), stream.visibleEnd(), offset));
        }
        if (offset <= stream.startOffset()) {
            return;
        }
        engine.whileOpen(() -> engine.flusher().callExclusively(() -> shorten(stream, offset)));
        engine.cleaner().nowIfShortOfSpace();
    }

    void shorten(Stream stream, long offset) throws IOException {
        if (stream.isDeleted() || offset <= stream.startOffset()) {
            return;
        }
        // Nothing may start behind what is durable.
        finalSync(() -> engine.syncer().syncStream(stream));
        engine.changeCatalog(() -> engine.catalog().truncatedBefore(stream.id(), offset));
        for (StreamFile file : stream.truncateBefore(offset)) {
            removeFile(stream, file);
        }
        engine.dirty().purgeAfter(1);
        afterRemoval();
    }

    private void removeFile(Stream stream, StreamFile file) {
        try {
            stream.closeDropped(file);
            if (!file.isShared()) {
                engine.disk().delete(file.path());
            }
        } catch (IOException later) {
            engine.options().observer().leftBehind(file.path(), later);
        }
    }

    /**
     * The catalogue gets the freed space before appends take it, or the next removal could fail.
     */
    private void afterRemoval() {
        engine.catalog().replenish();
        engine.compactCatalogIfDue();
        engine.cleaner().soon();
    }

    @Override
    public void labelWith(ToLongFunction<String> labels) {
        engine.catalog().labelWith(labels);
    }

    @Override
    public long labelOf(String topic) {
        engine.health().requireOpen();
        StreamRecord known = engine.catalog().streams().get(topic);
        return known == null ? 0 : known.label();
    }

    @Override
    public void renameAll(Map<String, String> names) {
        engine.whileOpen(() -> engine.flusher().call(() -> rename(names)));
    }

    /** Runs on the flusher, so that no deletion looks a stream up between its two names. */
    private void rename(Map<String, String> names) {
        Map<Stream, String> streams = new LinkedHashMap<>();
        Map<Long, String> ids = new HashMap<>();
        Set<String> taken = new HashSet<>();
        names.forEach(
                (from, to) -> {
                    TopicNames.check(to, engine.options().topicNameLengthMax());
                    if (engine.find(to) != null || !taken.add(to)) {
                        throw new WalException(
                                WalException.Kind.ILLEGAL_NAME,
                                "expected an unused name for topic %s, got %s".formatted(from, to));
                    }
                    Stream stream = engine.openStream(from);
                    streams.put(stream, to);
                    ids.put(stream.id(), to);
                });
        WalOptions options = engine.options();
        engine.changeCatalog(
                () ->
                        engine.catalog()
                                .rename(
                                        ids,
                                        engine.disk(),
                                        options.directory(),
                                        options.clock().millis()));
        streams.forEach(
                (stream, to) -> {
                    engine.streams().put(to, stream);
                    engine.forget(stream);
                    stream.renamed(to);
                });
    }

    /** Creates streams with one sync at most, and returns the failures by topic name. */
    public Map<String, WalException> createAll(Collection<String> topics) {
        Map<String, WalException> refusals = new LinkedHashMap<>();
        List<Stream> streams = find(topics, engine::streamOrNew, refusals);
        try {
            if (engine.isEach() && !streams.isEmpty()) {
                engine.whileOpen(engine::awaitAcks);
            }
        } catch (WalException refused) {
            streams.forEach(stream -> refusals.put(stream.name(), refused));
        }
        for (Stream stream : streams) {
            if (stream.isDeleted()) {
                refusals.putIfAbsent(
                        stream.name(),
                        new WalException(
                                WalException.Kind.NO_TOPIC,
                                "the topic is being deleted: " + stream.name()));
            }
        }
        return refusals;
    }

    /** Applies a bulk change to the topics that exist, and returns all failures by topic name. */
    public Map<String, WalException> forAll(
            Collection<String> topics, Function<List<Stream>, Map<String, WalException>> change) {
        Map<String, WalException> refusals = new LinkedHashMap<>();
        List<Stream> streams = find(topics, engine::openStream, refusals);
        if (!streams.isEmpty()) {
            refusals.putAll(change.apply(streams));
        }
        return refusals;
    }

    private List<Stream> find(
            Collection<String> topics,
            Function<String, Stream> lookup,
            Map<String, WalException> refusals) {
        engine.health().requireOpen();
        List<Stream> streams = new ArrayList<>();
        for (String topic : topics) {
            try {
                streams.add(lookup.apply(topic));
            } catch (WalException refused) {
                refusals.put(topic, refused);
            }
        }
        return streams;
    }

    /** Creates a stream if it does not exist. */
    public void create(String topic) {
        throwAny(createAll(Collections.singletonList(topic)));
    }
}
