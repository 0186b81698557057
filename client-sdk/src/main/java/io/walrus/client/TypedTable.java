package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.walrus.protocol.TopicRecord;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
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
     * Replaces the value of a key atomically, even if other clients write that key too.
     *
     * <p>The table catches up, calls the function on its own context, and appends the result
     * {@linkplain WalrusClient#appendIfUnchanged if the key is unchanged}. After a conflict it
     * starts again, so the function must not block or have side effects. Updates of one key run in
     * the order of the calls, and wait for an open transaction that has written that key.
     *
     * @param function gets the current value, or null if there is none. It returns the new value,
     *     or null to delete the key. If it throws, the update fails with that exception and stores
     *     nothing.
     * @return a future with the new value, which completes once the table reflects the update. It
     *     fails with an {@link OffsetConflictException} if the conflicts continue for a minute.
     * @throws IllegalArgumentException if the table's key filter excludes the key
     */
    public Future<@Nullable V> update(K key, UnaryOperator<@Nullable V> function) {
        return update(key, function, attempt -> Future.succeededFuture(attempt.get()));
    }

    /**
     * Like {@link #update(Object, UnaryOperator)}, but the runner chooses the function's thread.
     */
    Future<@Nullable V> update(
            K key,
            UnaryOperator<@Nullable V> function,
            Function<Supplier<TopicRecord>, Future<TopicRecord>> runner) {
        Objects.requireNonNull(function, "function");
        var result = new AtomicReference<@Nullable V>();
        Function<@Nullable Entry, TopicRecord> next =
                latest -> {
                    result.set(function.apply(latest == null ? null : topic.valueOf(latest)));
                    return topic.record(key, result.get());
                };
        return view.update(topic.encodeKey(key), latest -> runner.apply(() -> next.apply(latest)))
                .map(stored -> result.get());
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
