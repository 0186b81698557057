package io.walrus.wal.engine;

import io.walrus.wal.WalException;
import io.walrus.wal.commit.Flusher;
import io.walrus.wal.file.StreamFile;
import io.walrus.wal.stream.FileChain;
import io.walrus.wal.stream.Stream;
import java.io.IOException;

/**
 * Seals, deletes and truncates streams. Syncs run on the flusher while the caller waits. The
 * catalogue is synced before any file is removed.
 */
public final class StreamLifecycle {

    private final Engine engine;

    public StreamLifecycle(Engine engine) {
        this.engine = engine;
    }

    /** Freezes a stream at its exact end; durable when this returns. Again: the same end. */
    public long seal(Stream stream) {
        if (stream.isSealRecorded()) {
            return stream.visibleEnd();
        }
        var end = new long[1];
        engine.whileOpen(
                () -> {
                    end[0] = stream.stopForSeal();
                    try {
                        if (engine.isAckDelayed()) {
                            engine.awaitAcks();
                        }
                        engine.flusher().call(() -> record(stream, end[0]));
                    } catch (WalException refused) {
                        if (!engine.health().isFailed() && !stream.isSealRecorded()) {
                            stream.unseal();
                        }
                        throw refused;
                    }
                });
        return end[0];
    }

    private void record(Stream stream, long end) throws IOException {
        if (stream.isSealRecorded() || stream.isDeleted()) {
            return;
        }
        finalSync(() -> engine.syncer().syncStream(stream));
        engine.changeCatalog(() -> engine.catalog().sealed(stream.id(), end));
        stream.sealRecorded();
        giveBackTheRest(stream.chain());
        engine.options().observer().sealed(stream.name(), end);
    }

    /** The seal is durable: a disk that takes nothing back undoes nothing. */
    private void giveBackTheRest(FileChain chain) {
        try {
            engine.syncer().exclusively(chain::finish);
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
        engine.health().requireHealthy();
        stream.markDeleted(true);
        try {
            // Not while the log is kept open: a move that waits for the same may be behind a close.
            engine.streamCursors().awaitMoves(stream);
            engine.whileOpen(
                    () ->
                            engine.flusher()
                                    .call(() -> engine.syncer().exclusively(() -> remove(stream))));
        } catch (WalException refused) {
            boolean isThere = engine.find(stream.name()) == stream;
            stream.markDeleted(!isThere || engine.health().isFailed());
            throw refused;
        }
    }

    private void remove(Stream stream) throws IOException {
        if (engine.find(stream.name()) != stream) {
            return;
        }
        engine.changeCatalog(() -> engine.catalog().deleted(stream.id()));
        engine.forget(stream);
        stream.markRemoved();
        engine.streamCursors().forget(stream);
        removeFiles(stream);
        afterRemoval(stream);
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
        engine.whileOpen(
                () ->
                        engine.flusher()
                                .call(
                                        () ->
                                                engine.syncer()
                                                        .exclusively(
                                                                () -> shorten(stream, offset))));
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
        afterRemoval(stream);
    }

    private void removeFile(Stream stream, StreamFile file) {
        try {
            stream.closeDropped(file);
            engine.disk().delete(file.path());
        } catch (IOException later) {
            engine.options().observer().leftBehind(file.path(), later);
        }
    }

    /**
     * The catalogue gets the freed space before appends take it, or the next removal could fail.
     */
    private void afterRemoval(Stream stream) {
        engine.catalog().replenish();
        engine.dirty().forgetRemoved(stream);
    }
}
