package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.Handler;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A {@link TableView} whose keys and values are decoded. {@link TypedTopic#table()} creates it.
 *
 * <p>The table holds bytes, and decodes a record each time it is read. A lookup or an iteration
 * that reaches an invalid record throws a {@link RecordDecodeException}. The other keys stay
 * readable, and a later record of the same key repairs it. Keys are compared by their bytes, so an
 * array works as a key.
 */
@SuppressWarnings("exports")
public final class TypedTable<K, V> {

    /**
     * A change of one key.
     *
     * @param value the new value, or null if the key was removed
     * @param raw the previous and the new record, which {@link TypedTopic#decode} accepts
     */
    public record Change<K, V>(K key, @Nullable V value, TableView.Change raw) {}

    private final TypedTopic<K, V> topic;
    private final TableView view;

    TypedTable(TypedTopic<K, V> topic, TableView view) {
        this.topic = topic;
        this.view = view;
    }

    /** Returns the latest value of a key, or null if it has none. */
    public @Nullable V get(K key) {
        Entry entry = view.entry(topic.encodeKey(key));
        return entry == null ? null : topic.valueOf(entry);
    }

    /** Returns the latest record of a key, or null if it has none. */
    public @Nullable TypedEntry<K, V> entry(K key) {
        Entry entry = view.entry(topic.encodeKey(key));
        return entry == null ? null : topic.decode(entry);
    }

    /**
     * Returns a read-only map like {@link TableView#asMap}. A lookup passes its argument to the
     * codec, which may throw a {@link ClassCastException} for another type.
     */
    @SuppressWarnings("unchecked") // Map.get accepts any object.
    public Map<K, V> asMap() {
        return Collections.unmodifiableMap(
                new TableMap<>(
                        view, key -> topic.encodeKey((K) key), topic::keyOf, topic::valueOf));
    }

    /**
     * Sets the handler for later changes, as {@link TableView#changeHandler} does. If a change
     * cannot be decoded, that failure goes to the context's exception handler instead.
     */
    public TypedTable<K, V> changeHandler(@Nullable Handler<Change<K, V>> handler) {
        view.changeHandler(handler == null ? null : change -> handler.handle(decode(change)));
        return this;
    }

    /** Sets the handler for the failure that ends the table. */
    public TypedTable<K, V> exceptionHandler(@Nullable Handler<Throwable> handler) {
        view.exceptionHandler(handler);
        return this;
    }

    /** Stops applying records, for a change handler that cannot keep up. */
    public TypedTable<K, V> pause() {
        view.pause();
        return this;
    }

    /** Continues after {@link #pause}. */
    public TypedTable<K, V> resume() {
        view.resume();
        return this;
    }

    /** Waits for all earlier appends and transactions, as {@link TableView#catchUp} does. */
    public Future<Void> catchUp() {
        return view.catchUp();
    }

    /** Stops the table and frees its memory. */
    public Future<Void> close() {
        return view.close();
    }

    /** The previous value is not decoded, so that an invalid one cannot hide its own repair. */
    private Change<K, V> decode(TableView.Change change) {
        Entry latest =
                Objects.requireNonNull(change.entry() != null ? change.entry() : change.previous());
        return new Change<>(
                topic.keyOf(latest), change.value() == null ? null : topic.valueOf(latest), change);
    }
}
