package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.common.Contexts;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Partitioner;
import io.walrus.protocol.TopicName;
import io.walrus.protocol.TopicRecord;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A topic or partition with types for its keys and values. {@link WalrusClient#topic} creates it.
 *
 * <p>It is an immutable view of its client, with the same guarantees, and need not be closed. The
 * cluster stores only bytes, and does not check the types. A null key stands for a record without a
 * key, and a null value for a tombstone.
 *
 * <p>If a codec cannot encode an argument, the method throws the codec's exception and sends
 * nothing. A record that cannot be decoded causes a {@link RecordDecodeException}.
 */
@SuppressWarnings("exports")
public final class TypedTopic<K, V> {

    private final WalrusClient client;
    private final String name;
    private final Codec<K> keys;
    private final Codec<V> values;

    TypedTopic(WalrusClient client, String name, Codec<K> keys, Codec<V> values) {
        this.client = client;
        this.name = TopicName.check(name);
        this.keys = Objects.requireNonNull(keys, "keys");
        this.values = Objects.requireNonNull(values, "values");
    }

    /** Returns the name of the topic or partition, for the client's other methods. */
    public String name() {
        return name;
    }

    /** Creates the topic with one partition, unless it exists. */
    public Future<Void> create() {
        return client.register(name);
    }

    /** Creates the topic with this many partitions, unless it exists. */
    public Future<Void> create(int partitions) {
        return create(partitions, new TopicOptions());
    }

    /**
     * Creates the topic together with its options. An existing topic gets the options that are set,
     * and keeps its partitions, so you can call this at every start.
     *
     * @param partitions from 1 to 10,000
     */
    public Future<Void> create(int partitions, TopicOptions options) {
        return NewTopics.run(client, name, partitions, options);
    }

    /** Returns a view of the partition to which the topic currently assigns a key. */
    public Future<TypedTopic<K, V>> partitionOf(K key) {
        Buffer bytes = encodeKey(key);
        return client.partitions(partitionName(0))
                .map(count -> partitionName(Partitioner.ofKey(bytes, count)))
                .map(partition -> client.topic(partition, keys, values));
    }

    /**
     * Encodes a record, to which you can add headers and times. Use it for batches and for a {@link
     * TopicWriter}.
     */
    public TopicRecord record(@Nullable K key, @Nullable V value) {
        if (key == null && value == null) {
            throw new IllegalArgumentException("a record needs a key or a value, got neither");
        }
        Buffer encoded = value == null ? null : encode(values, value);
        return new TopicRecord(
                key == null ? null : encodeKey(key),
                List.of(),
                TopicRecord.NO_TIME,
                TopicRecord.NO_TIME,
                encoded);
    }

    /**
     * Decodes an entry of this topic, such as one from {@link TopicGroup#take}.
     *
     * @throws RecordDecodeException if its key or value is invalid
     */
    public TypedEntry<K, V> decode(RecordEntry entry) {
        return new TypedEntry<>(
                entry.key() == null ? null : keyOf(entry),
                entry.value() == null ? null : valueOf(entry),
                entry);
    }

    /** Appends a record, as {@link WalrusClient#appendRecord} does. */
    public Future<RecordPlace> append(@Nullable K key, @Nullable V value) {
        return client.appendRecord(name, record(key, value));
    }

    /** Appends a record as a part of a transaction. */
    public Future<RecordPlace> append(Transaction transaction, @Nullable K key, @Nullable V value) {
        return transaction.append(name, record(key, value));
    }

    /**
     * Appends {@linkplain #record records}, atomically within each partition, as {@link
     * WalrusClient#appendRecords} does.
     */
    public Future<List<RecordPlace>> appendAll(List<TopicRecord> records) {
        return client.appendRecords(name, records);
    }

    /** Appends {@linkplain #record records} as a part of a transaction. */
    public Future<List<RecordPlace>> appendAll(Transaction transaction, List<TopicRecord> records) {
        return transaction.append(name, records);
    }

    /**
     * Loads the values of a key, lets a function decide which to add, and appends those atomically
     * if the key is still unchanged.
     *
     * <p>After a conflict, it pauses and starts again, for up to a minute. It may have to wait for
     * an open transaction, so do not wait for it inside a transaction on the same topic. One
     * client's decisions on a key run in the order of the calls.
     *
     * @param decider gets the key's values, oldest first and with null for a tombstone. It returns
     *     the values to append, which may be none, or throws to refuse. It runs on the caller's
     *     context and may run repeatedly, so it must not block or have side effects.
     * @return a future with the appended values. It fails with the decider's exception, as {@link
     *     WalrusClient#readKey} does, or with an {@link OffsetConflictException} if the conflicts
     *     continue.
     */
    public Future<List<V>> decide(K key, UnaryOperator<List<V>> decider) {
        return decide(key, decider, onCaller());
    }

    /** Likewise, but the runner chooses the decider's thread. */
    Future<List<V>> decide(K key, UnaryOperator<List<V>> decider, StateDecider.Runner runner) {
        Objects.requireNonNull(decider, "decider");
        var added = new AtomicReference<List<V>>(List.of());
        Function<List<Entry>, List<TopicRecord>> next =
                history -> {
                    List<V> decided =
                            StateDecider.checked(
                                    decider.apply(
                                            history.stream()
                                                    .map(one -> decode(one).value())
                                                    .toList()));
                    added.set(decided);
                    return decided.stream().map(value -> record(key, value)).toList();
                };
        var latest =
                new StateDecider<List<Entry>>(
                        List.of(), (earlier, history) -> history, next, runner);
        return verbs().decide(new KeyQuery(name, encodeKey(key), 0, false), latest)
                .map(stored -> added.get());
    }

    /**
     * Like {@link #decide(Object, UnaryOperator)}, but starts from a snapshot, reads the newer
     * records in pages, and lets the functions see and write whole records with their headers.
     *
     * @param state the state that the key's records before {@code fromOffset} have produced
     * @param fromOffset 0 for the whole history, the {@code nextOffset} of an earlier decision or
     *     read, or {@link KeyHistory#REMAINING} to accept that a trim has removed records
     * @param evolve returns the state after a record. It gets each record once, however often the
     *     decision is repeated. Like the decider, it runs on the caller's context, and must not
     *     block.
     * @param decider returns the {@linkplain #record records} to append, which may be none, or
     *     throws to refuse. It may run repeatedly, so it must not change the state.
     */
    public <S extends @Nullable Object> Future<KeyDecision<S>> decide(
            K key,
            S state,
            long fromOffset,
            BiFunction<S, TypedEntry<K, V>, S> evolve,
            Function<S, List<TopicRecord>> decider) {
        return decide(key, state, fromOffset, evolve, decider, onCaller());
    }

    /** Likewise, but the runner chooses the thread of the functions. */
    <S extends @Nullable Object> Future<KeyDecision<S>> decide(
            K key,
            S state,
            long fromOffset,
            BiFunction<S, TypedEntry<K, V>, S> evolve,
            Function<S, List<TopicRecord>> decider,
            StateDecider.Runner runner) {
        Objects.requireNonNull(evolve, "evolve");
        Objects.requireNonNull(decider, "decider");
        BiFunction<S, List<Entry>, S> fold =
                (before, page) -> {
                    S folded = before;
                    for (Entry entry : page) {
                        folded = evolve.apply(folded, decode(entry));
                    }
                    return folded;
                };
        var folding = new StateDecider<S>(state, fold, decider, runner);
        return verbs().decide(new KeyQuery(name, encodeKey(key), fromOffset, true), folding)
                .map(stored -> folding.result());
    }

    private static StateDecider.Runner onCaller() {
        Context caller = Vertx.currentContext();
        return step -> Contexts.on(caller, Future.succeededFuture(step)).map(Supplier::get);
    }

    private VerbClient verbs() {
        if (client instanceof VerbClient verbs) {
            return verbs;
        }
        throw new UnsupportedOperationException("this client does not support decisions");
    }

    /**
     * Appends {@linkplain #record records} only if the partition ends at the expected offset, as
     * {@link WalrusClient#appendIfAt} does. If the topic has several partitions, call it on the
     * result of {@link #partitionOf}.
     *
     * @return a future with the offset after the batch, or with an {@link OffsetConflictException}
     */
    public Future<Long> appendIfAt(long expectedOffset, List<TopicRecord> records) {
        return client.appendIfAt(name, expectedOffset, records);
    }

    /** Like {@link #appendIfAt(long, List)}, for one record. */
    public Future<Long> appendIfAt(long expectedOffset, @Nullable K key, @Nullable V value) {
        return appendIfAt(expectedOffset, List.of(record(key, value)));
    }

    /**
     * Appends a record unless its key has one at or after a topic offset, as {@link
     * WalrusClient#appendIfUnchanged} does.
     *
     * @return a future with the offset after the record, or with an {@link OffsetConflictException}
     */
    public Future<Long> appendIfUnchanged(K key, long sinceOffset, @Nullable V value) {
        return appendAllIfUnchanged(key, sinceOffset, List.of(record(key, value)));
    }

    /** Like {@link #appendIfUnchanged}, for an atomic batch of {@linkplain #record records}. */
    public Future<Long> appendAllIfUnchanged(K key, long sinceOffset, List<TopicRecord> records) {
        return client.appendIfUnchanged(name, encodeKey(key), sinceOffset, records);
    }

    /** Moves a named cursor past an entry of this topic, as a part of a transaction. */
    public Future<Void> commitCursor(
            Transaction transaction, String cursor, TypedEntry<K, V> last) {
        if (!(last.raw() instanceof Entry read)) {
            throw new IllegalArgumentException(
                    "expected an entry from a reader, got one from a group; acknowledge it instead");
        }
        return transaction.commitCursor(name, cursor, read);
    }

    /** Creates a read stream, as {@link WalrusClient#reader} does. */
    public TypedReader<K, V> reader(TopicReaderOptions options) {
        return new TypedReader<>(this, client.reader(name, options));
    }

    /** Reads all records of a key, as {@link WalrusClient#readKey} does from offset 0. */
    public Future<KeyHistory<TypedEntry<K, V>>> readKey(K key) {
        return readKey(key, 0);
    }

    /** Reads a key's records from a topic offset, as {@link WalrusClient#readKey} does. */
    public Future<KeyHistory<TypedEntry<K, V>>> readKey(K key, long fromOffset) {
        return client.readKey(name, encodeKey(key), fromOffset).map(this::decodeAll);
    }

    /** Reads a page of a key's records, as {@link WalrusClient#readKeyPage} does. */
    public Future<KeyHistoryPage<TypedEntry<K, V>>> readKeyPage(K key, long fromOffset) {
        return client.readKeyPage(name, encodeKey(key), fromOffset)
                .map(
                        page ->
                                new KeyHistoryPage<>(
                                        page.entries().stream().map(this::decode).toList(),
                                        page.nextOffset(),
                                        page.isLast()));
    }

    /**
     * Returns a publisher, as {@link WalrusClient#publisher} does. A record that cannot be decoded
     * ends the subscription.
     */
    public Flow.Publisher<TypedEntry<K, V>> publisher(TopicReaderOptions options) {
        return StreamPublisher.ofEntries(client, name, options, this::decode);
    }

    /**
     * Returns a group's publisher, as {@link TopicGroup#publisher} does. A record that cannot be
     * decoded fails its delivery and ends the subscription.
     */
    public Flow.Publisher<Delivery<TypedEntry<K, V>>> publisher(String group, TakeOptions options) {
        return StreamPublisher.ofDeliveries(group(group).feeds(options), this::decode);
    }

    /** Returns a publisher, as {@link WalrusClient#deliveryPublisher} does. */
    public Flow.Publisher<Delivery<TypedEntry<K, V>>> deliveryPublisher(
            TopicReaderOptions options) {
        return StreamPublisher.ofDeliveries(
                StreamPublisher.readers(client, name, options), this::decode);
    }

    /** Returns the handle with which you create and manage a group of this topic. */
    public TopicGroup group(String group) {
        return client.group(name, group);
    }

    /**
     * Starts a worker, as {@link TopicGroup#work} does. A record that cannot be decoded fails its
     * delivery without reaching the handler. It becomes a dead letter at the group's delivery
     * limit, and keeps being redelivered if there is no limit.
     */
    public GroupWorker work(
            String group,
            GroupWorkerOptions options,
            Function<TypedEntry<K, V>, Future<?>> handler) {
        return group(group).work(options, handler.compose(this::decode));
    }

    /**
     * Like {@link #work}, in a {@linkplain TopicGroup#workAtomically(GroupWorkerOptions,
     * BiFunction) transaction} that also acknowledges the entry.
     */
    public GroupWorker workAtomically(
            String group,
            GroupWorkerOptions options,
            BiFunction<TypedEntry<K, V>, Transaction, Future<?>> handler) {
        return workAtomically(group, options, new TransactionOptions(), handler);
    }

    /**
     * Like {@link #workAtomically(String, GroupWorkerOptions, BiFunction)}, with another timeout.
     */
    public GroupWorker workAtomically(
            String group,
            GroupWorkerOptions options,
            TransactionOptions transactions,
            BiFunction<TypedEntry<K, V>, Transaction, Future<?>> handler) {
        Objects.requireNonNull(handler, "handler");
        return group(group)
                .workAtomically(
                        options,
                        transactions,
                        (entry, transaction) -> handler.apply(decode(entry), transaction));
    }

    /** Opens a table with the default options. */
    public Future<TypedTable<K, V>> table() {
        return table(new TableViewOptions());
    }

    /** Opens a table, as {@link WalrusClient#table(String, TableViewOptions)} does. */
    public Future<TypedTable<K, V>> table(TableViewOptions options) {
        return client.table(name, options).map(view -> new TypedTable<>(this, view));
    }

    Buffer encodeKey(K key) {
        return encode(keys, Objects.requireNonNull(key, "key"));
    }

    K keyOf(RecordEntry entry) {
        return decodePart(keys, Objects.requireNonNull(entry.key()), "key", entry);
    }

    V valueOf(RecordEntry entry) {
        return decodePart(values, Objects.requireNonNull(entry.value()), "value", entry);
    }

    /** A null from a codec would be mistaken for a tombstone. */
    private static <T> Buffer encode(Codec<T> codec, T value) {
        return Objects.requireNonNull(codec.encode(value), "the codec returned null");
    }

    private KeyHistory<TypedEntry<K, V>> decodeAll(KeyHistory<Entry> history) {
        return new KeyHistory<>(
                history.entries().stream().map(this::decode).toList(), history.nextOffset());
    }

    private <T> T decodePart(Codec<T> codec, Buffer bytes, String part, RecordEntry entry) {
        try {
            return Objects.requireNonNull(codec.decode(bytes), "the codec returned null");
        } catch (Exception failure) {
            // A codec in another JVM language can throw checked exceptions too.
            throw new RecordDecodeException(Partition.of(name).topic(), part, entry, failure);
        }
    }

    private String partitionName(int index) {
        return new Partition(Partition.of(name).topic(), index).name();
    }
}
