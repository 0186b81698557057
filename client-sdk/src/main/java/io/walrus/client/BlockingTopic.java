package io.walrus.client;

import static io.walrus.client.BlockingClient.await;

import io.vertx.core.Future;
import io.walrus.client.BlockingWorker.AtomicHandler;
import io.walrus.client.BlockingWorker.EntryHandler;
import io.walrus.protocol.TopicRecord;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A view of a {@link TypedTopic} whose methods block and throw like those of {@link
 * BlockingClient}. {@link BlockingClient#topic} creates it.
 */
@SuppressWarnings("exports")
public final class BlockingTopic<K, V> {

    private final TypedTopic<K, V> topic;

    BlockingTopic(TypedTopic<K, V> topic) {
        this.topic = topic;
    }

    /** Returns the underlying topic, which also has readers. */
    public TypedTopic<K, V> async() {
        return topic;
    }

    /** Returns the name of the topic or partition. */
    public String name() {
        return topic.name();
    }

    /** Creates the topic with one partition, unless it exists. */
    public void create() {
        await(() -> topic.create());
    }

    /** Creates the topic with this many partitions, unless it exists. */
    public void create(int partitions) {
        await(() -> topic.create(partitions));
    }

    /** Creates the topic with options. See {@link TypedTopic#create(int, TopicOptions)}. */
    public void create(int partitions, TopicOptions options) {
        await(() -> topic.create(partitions, options));
    }

    /** Returns a view of a key's partition. See {@link TypedTopic#partitionOf}. */
    public BlockingTopic<K, V> partitionOf(K key) {
        return new BlockingTopic<>(await(() -> topic.partitionOf(key)));
    }

    /** Encodes a record. See {@link TypedTopic#record}. */
    public TopicRecord record(@Nullable K key, @Nullable V value) {
        return topic.record(key, value);
    }

    /** Decodes an entry that you have read or taken. See {@link TypedTopic#decode}. */
    public TypedEntry<K, V> decode(RecordEntry entry) {
        return topic.decode(entry);
    }

    /** Appends a record. See {@link TypedTopic#append(Object, Object)}. */
    public RecordPlace append(@Nullable K key, @Nullable V value) {
        return await(() -> topic.append(key, value));
    }

    /**
     * Appends a record in a transaction. See {@link TypedTopic#append(Transaction, Object,
     * Object)}.
     */
    public RecordPlace append(Transaction transaction, @Nullable K key, @Nullable V value) {
        return await(() -> topic.append(transaction, key, value));
    }

    /** Appends records. See {@link TypedTopic#appendAll(List)}. */
    public List<RecordPlace> appendAll(List<TopicRecord> records) {
        return await(() -> topic.appendAll(records));
    }

    /** Appends records in a transaction. See {@link TypedTopic#appendAll(Transaction, List)}. */
    public List<RecordPlace> appendAll(Transaction transaction, List<TopicRecord> records) {
        return await(() -> topic.appendAll(transaction, records));
    }

    /**
     * Loads a key, decides and appends. See {@link TypedTopic#decide(Object, UnaryOperator)}.
     *
     * @param decider runs on the calling thread, and again after each conflict. It may block, but
     *     must not decide on the same key.
     */
    public List<V> decide(K key, UnaryOperator<List<V>> decider) {
        return resultOf(
                BlockingAttempts.run(
                        attempts -> topic.decide(key, decider, attempts::addCatching)));
    }

    /**
     * Decides on a key from a snapshot. See {@link TypedTopic#decide(Object, Object, long,
     * BiFunction, Function)}. Both functions run on the calling thread.
     */
    public <S extends @Nullable Object> KeyDecision<S> decide(
            K key,
            S state,
            long fromOffset,
            BiFunction<S, TypedEntry<K, V>, S> evolve,
            Function<S, List<TopicRecord>> decider) {
        return resultOf(
                BlockingAttempts.run(
                        attempts ->
                                topic.decide(
                                        key,
                                        state,
                                        fromOffset,
                                        evolve,
                                        decider,
                                        attempts::addCatching)));
    }

    private <T> T resultOf(Future<T> decided) {
        if (decided.cause() instanceof RuntimeException thrown
                && !(thrown instanceof WalrusClientException)) {
            // The decider or a codec has thrown it on this thread.
            throw thrown;
        }
        return await(() -> decided);
    }

    /** Appends records at an expected offset. See {@link TypedTopic#appendIfAt(long, List)}. */
    public long appendIfAt(long expectedOffset, List<TopicRecord> records) {
        return await(() -> topic.appendIfAt(expectedOffset, records));
    }

    /** Appends one record at an expected offset. See {@link TypedTopic#appendIfAt(long, List)}. */
    public long appendIfAt(long expectedOffset, @Nullable K key, @Nullable V value) {
        return await(() -> topic.appendIfAt(expectedOffset, key, value));
    }

    /** Moves a named cursor in a transaction. See {@link TypedTopic#commitCursor}. */
    public void commitCursor(Transaction transaction, String cursor, TypedEntry<K, V> last) {
        await(() -> topic.commitCursor(transaction, cursor, last));
    }

    /** Appends a record if its key is unchanged. See {@link TypedTopic#appendIfUnchanged}. */
    public long appendIfUnchanged(K key, long sinceOffset, @Nullable V value) {
        return await(() -> topic.appendIfUnchanged(key, sinceOffset, value));
    }

    /** Appends records if a key is unchanged. See {@link TypedTopic#appendAllIfUnchanged}. */
    public long appendAllIfUnchanged(K key, long sinceOffset, List<TopicRecord> records) {
        return await(() -> topic.appendAllIfUnchanged(key, sinceOffset, records));
    }

    /** Reads all records of a key. See {@link TypedTopic#readKey(Object)}. */
    public KeyHistory<TypedEntry<K, V>> readKey(K key) {
        return await(() -> topic.readKey(key));
    }

    /** Reads a key's records from a topic offset. See {@link TypedTopic#readKey(Object, long)}. */
    public KeyHistory<TypedEntry<K, V>> readKey(K key, long fromOffset) {
        return await(() -> topic.readKey(key, fromOffset));
    }

    /** Reads a page of a key's records. See {@link TypedTopic#readKeyPage}. */
    public KeyHistoryPage<TypedEntry<K, V>> readKeyPage(K key, long fromOffset) {
        return await(() -> topic.readKeyPage(key, fromOffset));
    }

    /** Returns a group of this topic, without sending a request. */
    public BlockingGroup group(String group) {
        return new BlockingGroup(topic.group(group));
    }

    /**
     * Starts a worker, as {@link BlockingGroup#work} does. It treats a record that cannot be
     * decoded as {@link TypedTopic#work} does.
     */
    public BlockingWorker work(
            String group, GroupWorkerOptions options, EntryHandler<TypedEntry<K, V>> handler) {
        Objects.requireNonNull(handler, "handler");
        return group(group).work(options, entry -> handler.handle(decode(entry)));
    }

    /** Like {@link #work}, in a transaction that also acknowledges the entry. */
    public BlockingWorker workAtomically(
            String group, GroupWorkerOptions options, AtomicHandler<TypedEntry<K, V>> handler) {
        return workAtomically(group, options, new TransactionOptions(), handler);
    }

    /**
     * Like {@link #workAtomically(String, GroupWorkerOptions, BlockingWorker.AtomicHandler)}, with
     * another timeout.
     */
    public BlockingWorker workAtomically(
            String group,
            GroupWorkerOptions options,
            TransactionOptions transactions,
            AtomicHandler<TypedEntry<K, V>> handler) {
        Objects.requireNonNull(handler, "handler");
        return group(group)
                .workAtomically(
                        options, transactions, (entry, tx) -> handler.handle(decode(entry), tx));
    }

    /** Opens a table with the default options. */
    public BlockingTable<K, V> table() {
        return table(new TableViewOptions());
    }

    /**
     * Opens a table, and waits until it is loaded. See {@link TypedTopic#table(TableViewOptions)}.
     */
    public BlockingTable<K, V> table(TableViewOptions options) {
        return new BlockingTable<>(await(() -> topic.table(options), TypedTable::close));
    }
}
