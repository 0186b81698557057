package io.walrus.client;

import static io.walrus.client.BlockingClient.await;

import io.vertx.core.Future;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A view of a {@link TypedTable} whose methods block and throw like those of {@link
 * BlockingClient}. {@link BlockingTopic#table()} creates it. Lookups read from memory, and never
 * block.
 */
@SuppressWarnings("exports")
public final class BlockingTable<K, V> implements AutoCloseable {

    private final TypedTable<K, V> table;

    BlockingTable(TypedTable<K, V> table) {
        this.table = table;
    }

    /** Returns the underlying table, whose handlers run on an event loop and must not block. */
    public TypedTable<K, V> async() {
        return table;
    }

    /** Returns the latest value of a key, or null. See {@link TypedTable#get}. */
    public @Nullable V get(K key) {
        return table.get(key);
    }

    /** Returns the latest record of a key, or null. See {@link TypedTable#entry}. */
    public @Nullable TypedEntry<K, V> entry(K key) {
        return table.entry(key);
    }

    /** Returns a read-only map that changes with the table. See {@link TypedTable#asMap}. */
    public Map<K, V> asMap() {
        return table.asMap();
    }

    /**
     * Replaces the value of a key atomically, and returns the new value. See {@link
     * TypedTable#update(Object, UnaryOperator)}.
     *
     * @param function runs on the calling thread, and again after each conflict. It may block, but
     *     must not update this table, because later updates of its key wait for it.
     */
    public @Nullable V update(K key, UnaryOperator<@Nullable V> function) {
        Future<@Nullable V> updated =
                BlockingAttempts.<@Nullable V>run(
                        attempts -> table.update(key, function, attempts::add));
        return await(() -> updated);
    }

    /** Waits for all earlier appends and transactions. See {@link TypedTable#catchUp}. */
    public void catchUp() {
        await(table::catchUp);
    }

    /** Stops the table and frees its memory. */
    @Override
    public void close() {
        await(table::close);
    }
}
