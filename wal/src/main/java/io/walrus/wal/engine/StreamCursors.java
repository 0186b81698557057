package io.walrus.wal.engine;

import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import io.walrus.wal.health.Finding;
import io.walrus.wal.stream.Stream;
import java.io.IOException;
import java.util.HashSet;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The cursors of all streams: finds them, validates positions, and restores them when the log is
 * opened.
 */
public final class StreamCursors {

    /** The cursor of {@link Wal#readNext} and {@link Wal#readBatch}. */
    public static final String CONSUMING = "";

    private final Engine engine;

    /** Cursors that were used since the log was opened. */
    private final Map<Stream, Map<String, Cursor>> used = new ConcurrentHashMap<>();

    StreamCursors(Engine engine) {
        this.engine = engine;
    }

    /** The cursor of a name, at the start if it never moved. */
    public Cursor cursor(Stream stream, String name) {
        Map<String, Cursor> cursors = of(stream);
        Cursor known = cursors.get(name);
        return known != null ? known : cursors.computeIfAbsent(name, n -> find(stream, n));
    }

    /** The cursors of a stream that were used. */
    private Map<String, Cursor> of(Stream stream) {
        Map<String, Cursor> known = used.get(stream);
        if (known == null) {
            known = used.computeIfAbsent(stream, unused -> new ConcurrentHashMap<>());
            if (stream.isRemoved()) {
                used.remove(stream);
            }
        }
        return known;
    }

    /** Waits for the moves that are in progress. */
    void awaitMoves(Stream stream) {
        used.getOrDefault(stream, Map.of()).values().forEach(Cursor::awaitMove);
    }

    /** Drops the cursors of a deleted stream. */
    void forget(Stream gone) {
        used.remove(gone);
    }

    /** Persists positions that were not persisted yet, when the log is closed. */
    void settle() {
        // The order of the streams is repeatable, unlike that of a map keyed by their identities.
        for (Stream stream : engine.streams().values()) {
            used.getOrDefault(stream, Map.of()).values().forEach(Cursor::settle);
        }
    }

    private Cursor find(Stream stream, String name) {
        OptionalInt slot = engine.catalog().findCursorSlot(stream.id(), name);
        return slot.isEmpty()
                ? new Cursor(engine, stream, name, -1, stream.startOffset())
                : new Cursor(
                        engine,
                        stream,
                        name,
                        slot.getAsInt(),
                        engine.cursors().get(slot.getAsInt(), stream.id()));
    }

    public void commit(Stream stream, String name, long nextOffset) {
        checkName(name);
        checkPlace(stream, nextOffset);
        cursor(stream, name).commit(nextOffset);
    }

    public void seek(Stream stream, String name, long offset) {
        checkName(name);
        checkPlace(stream, offset);
        mendable(stream, name).seek(offset);
    }

    /** Finds a cursor for a seek, which repairs a damaged slot. */
    private Cursor mendable(Stream stream, String name) {
        try {
            return cursor(stream, name);
        } catch (WalException damaged) {
            if (damaged.kind() != WalException.Kind.DAMAGED) {
                throw damaged;
            }
            int slot = engine.catalog().findCursorSlot(stream.id(), name).orElse(-1);
            return of(stream)
                    .computeIfAbsent(
                            name, n -> new Cursor(engine, stream, n, slot, stream.startOffset()));
        }
    }

    public OptionalLong position(Stream stream, String name) {
        checkName(name);
        if (engine.catalog().findCursorSlot(stream.id(), name).isEmpty()) {
            return OptionalLong.empty();
        }
        return OptionalLong.of(cursor(stream, name).next());
    }

    public Map<String, Long> positions(Stream stream) {
        Map<String, Long> all = new TreeMap<>();
        for (String name : engine.catalog().cursorSlots(stream.id()).keySet()) {
            all.put(name, cursor(stream, name).next());
        }
        return all;
    }

    /**
     * Moves cursors back to the end of their stream: a power cut may have dropped entries that they
     * had passed, and they would skip the next ones.
     *
     * @return whether any went back, which must be durable before an entry comes there
     */
    boolean clampAll() throws IOException {
        boolean any = false;
        for (Stream stream : engine.streams().values()) {
            for (int slot : engine.catalog().cursorSlots(stream.id()).values()) {
                any |= clamp(stream, slot);
            }
        }
        return any;
    }

    /** Clears unused slots; returns whether there were any. */
    boolean clearUnused() {
        return engine.cursors().clearUnused(usedSlots());
    }

    /** Repairs cursors of which a power cut left one copy; to be synced before any cursor moves. */
    void mend() {
        engine.cursors().mend(usedSlots());
    }

    private Set<Integer> usedSlots() {
        Set<Integer> used = new HashSet<>();
        for (Stream stream : engine.streams().values()) {
            used.addAll(engine.catalog().cursorSlots(stream.id()).values());
        }
        return used;
    }

    private boolean clamp(Stream stream, int slot) throws IOException {
        try {
            if (engine.cursors().get(slot, stream.id()) > stream.visibleEnd()) {
                // A cursor passes only acknowledged entries.
                engine.lossMark().found(Finding.DAMAGE);
                engine.cursors().set(slot, stream.id(), stream.visibleEnd());
                return true;
            }
        } catch (WalException damaged) {
            // Reported when this cursor is used.
        }
        return false;
    }

    private void checkName(String name) {
        if (name == null || !name.isEmpty()) {
            TopicNames.check(name, engine.options().topicNameLengthMax());
        }
    }

    private static void checkPlace(Stream stream, long offset) {
        if (offset < stream.startOffset() || offset > stream.visibleEnd()) {
            throw new WalException(
                    WalException.Kind.OUT_OF_RANGE,
                    "the offset in topic %s must be between %d and %d, got %d"
                            .formatted(
                                    stream.name(),
                                    stream.startOffset(),
                                    stream.visibleEnd(),
                                    offset));
        }
    }
}
