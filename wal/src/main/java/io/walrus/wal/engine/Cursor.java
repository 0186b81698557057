package io.walrus.wal.engine;

import io.walrus.wal.Entry;
import io.walrus.wal.EntryVisitor;
import io.walrus.wal.ReadConsistency;
import io.walrus.wal.WalException;
import io.walrus.wal.stream.EntryReader;
import io.walrus.wal.stream.PendingCommit;
import io.walrus.wal.stream.SequentialReader;
import io.walrus.wal.stream.Stream;
import io.walrus.wal.stream.StreamReader;
import java.lang.invoke.VarHandle;
import java.util.List;
import java.util.Optional;

/**
 * The next offset of one named reader. The monitor serializes moves and is held until a move is as
 * durable as the policy requires; {@link #next} does not need it.
 */
public final class Cursor {

    private final Engine engine;
    private final Stream stream;
    private final String name;
    private final SequentialReader reader;
    private int slot;
    private volatile long next;
    private int unpersisted;

    /**
     * @param slot its slot, or -1 if it never moved
     * @param next where it is
     */
    Cursor(Engine engine, Stream stream, String name, int slot, long next) {
        this.engine = engine;
        this.stream = stream;
        this.name = name;
        this.reader = new SequentialReader(stream);
        this.slot = slot;
        this.next = next;
    }

    /** The next offset; retention may have moved it forward. */
    public long next() {
        return Math.max(next, stream.startOffset());
    }

    /** Moves forward. An offset that was passed already only persists the current one. */
    synchronized void commit(long offset) {
        // A failed move may be on disk, so not even the current position is certain.
        engine.health().requireHealthy();
        if (offset > next || slot < 0 || unpersisted > 0) {
            move(Math.max(offset, next));
        }
    }

    /** Moves to any offset. */
    synchronized void seek(long offset) {
        move(offset);
    }

    /** Reads at the cursor without moving it. */
    public List<Entry> peek(int maxBytes, int maxEntries) {
        while (true) {
            long from = next();
            try {
                return StreamReader.read(stream, from, maxBytes, maxEntries);
            } catch (WalException failed) {
                requireOvertaken(from, failed);
            }
        }
    }

    /** Rethrows a failure unless a truncation passed the cursor during the read. */
    private void requireOvertaken(long from, WalException failed) {
        if (failed.kind() != WalException.Kind.OUT_OF_RANGE || from >= stream.startOffset()) {
            throw failed;
        }
    }

    /** Reads at the cursor, and moves it behind the entries before they are returned. */
    public synchronized List<Entry> read(int maxBytes) {
        List<Entry> entries = peek(maxBytes, StreamReader.ENTRIES_MAX);
        if (!entries.isEmpty()) {
            long from = entries.get(0).offset();
            advance(from, from + entries.size());
        }
        return entries;
    }

    /** As {@link #read}, for one entry. */
    public synchronized Optional<Entry> readOne() {
        stream.requireNotDeleted();
        long from = next();
        if (from >= stream.visibleEnd()) {
            return Optional.empty();
        }
        Entry entry;
        try {
            entry = reader.read(from);
        } catch (WalException failed) {
            requireOvertaken(from, failed);
            return readOne();
        }
        advance(from, from + 1);
        return Optional.of(entry);
    }

    /** Shows entries at the cursor to a visitor and moves it behind them; returns their number. */
    public synchronized int visit(int maxEntries, EntryVisitor visitor) {
        stream.requireNotDeleted();
        long from = next();
        long end = Math.min(from + maxEntries, stream.visibleEnd());
        if (end <= from) {
            return 0;
        }
        // A first entry that cannot be read must leave the cursor where it is.
        EntryReader first;
        try {
            first = reader.begin(from, end);
        } catch (WalException failed) {
            requireOvertaken(from, failed);
            return visit(maxEntries, visitor);
        }
        if (engine.options().reads() instanceof ReadConsistency.AtLeastOnce) {
            long reached = reader.visit(first, end, visitor);
            advance(from, reached);
            return (int) (reached - from);
        }
        advance(from, end);
        long reached = reader.visit(first, end, visitor);
        if (reached < end) {
            move(reached);
        }
        return (int) (reached - from);
    }

    private void advance(long from, long to) {
        if (to == from) {
            return;
        }
        if (engine.options().reads() instanceof ReadConsistency.AtLeastOnce lazy) {
            unpersisted += (int) (to - from);
            if (unpersisted < lazy.persistEvery()) {
                next = to;
                return;
            }
        }
        move(to);
    }

    /** Persists positions that were not persisted yet, when the log is closed. */
    synchronized void settle() {
        if (unpersisted > 0) {
            name();
            set(next);
            unpersisted = 0;
        }
    }

    /** Waits for a move that began before the topic was deleted or the log was closed. */
    synchronized void awaitMove() {
        // Entering the monitor is the wait.
    }

    private void name() {
        if (slot < 0) {
            slot = engine.changeCatalog(() -> engine.catalog().cursorSlot(stream.id(), name));
        }
    }

    /** Updates the disk before memory. */
    private void move(long offset) {
        engine.health().requireHealthy();
        // The slot of a deleted cursor is reused.
        stream.requireNotDeleted();
        if (slot < 0) {
            engine.whileOpen(this::name);
        }
        try {
            if (engine.isEach()) {
                moveByJournal(offset);
            } else {
                store(offset);
            }
        } catch (WalException refused) {
            throw refused;
        } catch (RuntimeException | Error unexpected) {
            throw engine.health().fail(unexpected);
        }
        next = offset;
        unpersisted = 0;
    }

    private void moveByJournal(long offset) {
        engine.whileOpen(
                () -> {
                    var move = PendingCommit.sync(stream);
                    move.slot = slot;
                    move.cursorValue = offset;
                    store(offset);
                    engine.await(move);
                });
    }

    /**
     * Marked dirty before the journal has the move, so that a checkpoint that frees the journal
     * syncs it.
     */
    private void store(long offset) {
        set(offset);
        // All cursors share the mark, and reading it is cheaper than writing. The fence keeps the
        // read behind the move.
        VarHandle.fullFence();
        if (!engine.cursorsDirty().get()) {
            engine.cursorsDirty().set(true);
            engine.flusher().written();
        }
    }

    private void set(long offset) {
        engine.reserve()
                .lend(
                        () -> {
                            engine.cursors().set(slot, stream.id(), offset);
                            return null;
                        });
    }
}
