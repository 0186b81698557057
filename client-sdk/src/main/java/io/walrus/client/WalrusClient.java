package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.LossCommand;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Partitioner;
import io.walrus.protocol.PreviewCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Retention;
import io.walrus.protocol.SetAsideRequest;
import io.walrus.protocol.TopicName;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.TransactionCommand;
import io.walrus.protocol.UsageCommand;
import io.walrus.report.Consequences;
import io.walrus.report.EntryCount;
import io.walrus.report.Excess;
import io.walrus.report.HealthReport;
import io.walrus.report.MetricsReport;
import io.walrus.report.MissingSegments;
import io.walrus.report.PartitionStatus;
import io.walrus.report.ReportJson;
import io.walrus.report.ServerReport;
import io.walrus.report.SetAsideList;
import io.walrus.report.TopicState;
import io.walrus.report.TransactionList;
import io.walrus.report.Usage;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Flow;
import java.util.function.Function;

/**
 * An asynchronous Walrus client. The API is the same over TCP and inside a node's process.
 *
 * <p>Most applications need only {@link #topic} and {@link #transaction(Function)}. The other
 * methods work with bytes, places and cursors, or manage the cluster.
 *
 * <p>Every method may be called from any thread. Requests from one thread are executed in the order
 * of the calls, and many can be in flight at once. A future completes on the caller's Vert.x
 * context, or on the client's own event loop if the caller has none. Later requests may overtake a
 * read that waits for the object store, unless both use the same shared cursor.
 *
 * <p>A future fails with a {@link WalrusClientException}, which reports whether a retry is safe and
 * whether the request may have taken effect. Over TCP and in an embedded node, the client resends
 * appends until they time out, and each is stored only once (see {@link
 * WalrusClientOptions#isStoredOnce}). If it has to change nodes, it also repeats reads,
 * acknowledgements and waiting takes. If a name or a number is invalid, the method itself throws an
 * {@link IllegalArgumentException}.
 *
 * <p>A name such as {@code orders@2} addresses one {@link Partition} wherever a topic is expected.
 * The plain name stands for all partitions. A {@link Place} or a topic offset belongs to one
 * partition, so a method that takes or returns one fails for the plain name of a topic that has
 * several.
 *
 * <p>Appends follow these rules:
 *
 * <ul>
 *   <li>Each partition stores your entries and records in the order of your calls.
 *   <li>After a failover, the outcome of an append may be unknown until its segment has been
 *       sealed. Later appends can proceed in the meantime. If the earlier append turns out not to
 *       have been stored, it fails, so that it is never stored out of order.
 *   <li>If a topic is deleted and created again while an append is in flight, the entry goes to the
 *       new topic. If the old topic had more partitions, the append may fail with {@code NO_TOPIC},
 *       and you can send it again.
 *   <li>A read does not wait for earlier appends. To read your own entry, wait for the append's
 *       future first.
 * </ul>
 *
 * <p>By default, a request may have up to 1 MiB ({@code frameBytesMax}), and an append needs about
 * 70 bytes besides its topic name and entry. The records of one call must fit into one request for
 * each partition. If 65,536 requests ({@code pendingMax}) or 64 MiB ({@code pendingBytesMax}) are
 * unanswered, further requests fail with {@code OVERLOADED}.
 *
 * <p>Entries without a key fill one partition for about 16 KiB, and then move to the next.
 */
public interface WalrusClient {

    /**
     * Creates a client that connects over TCP.
     *
     * <p>The client connects to the first reachable address when the first request is made, and
     * reconnects if the connection is lost. Requests that were in flight at that moment fail with
     * {@link WalrusClientException.Kind#CONNECTION_LOST}, except for appends that are resent.
     *
     * <p>The connection uses the event loop of the calling context. A client that is created in a
     * verticle is closed when the verticle is undeployed, which fails its pending requests.
     * Otherwise, call {@link #close} when you no longer need it.
     */
    static WalrusClient create(Vertx vertx, WalrusClientOptions options) {
        VertxVersion.requireSupported();
        return VerbClient.create(vertx, new WalrusClientOptions(options));
    }

    /**
     * Creates a client that uses the given transport. The transport is closed when the client is
     * closed, or when the verticle that created the client is undeployed.
     */
    static WalrusClient over(Vertx vertx, CommandTransport transport) {
        return over(vertx, transport, new WalrusClientOptions());
    }

    /**
     * Creates a client like {@link #over(Vertx, CommandTransport)}, with the tracing policy and the
     * metrics of the options. Trace headers are left out if they would make a request exceed {@code
     * frameBytesMax}. The limits on pending requests apply to transactions. The other options apply
     * only to TCP, and are ignored.
     */
    static WalrusClient over(Vertx vertx, CommandTransport transport, WalrusClientOptions options) {
        VertxVersion.requireSupported();
        return VerbClient.over(vertx, transport, options);
    }

    /**
     * Returns a view of a topic or partition that encodes and decodes its keys and values. This
     * method sends no request; use {@link TypedTopic#create()} to create the topic.
     */
    default <K, V> TypedTopic<K, V> topic(String name, Codec<K> keys, Codec<V> values) {
        return new TypedTopic<>(this, name, keys, values);
    }

    /** Creates a topic. Also succeeds if the topic already exists. */
    Future<Void> register(String topic);

    /**
     * Creates a topic together with its options, or {@linkplain #configure applies} them if it
     * exists. A refused call changes nothing, and the call is safe to repeat.
     */
    default Future<Void> register(String topic, TopicOptions options) {
        if (options.settings().isEmpty()) {
            return register(topic);
        }
        return NewTopics.run(this, topic, 1, options);
    }

    /**
     * Changes how a topic is compressed and compacted. Options that are not set stay as they are.
     *
     * @throws IllegalArgumentException if no option is set, or one is out of range
     */
    default Future<Void> configure(String topic, TopicOptions options) {
        return accepted(new ConfigCommand(topic, options.settings())).mapEmpty();
    }

    /**
     * Appends an entry, which may be empty. Its partition is chosen as for {@link #appendRecord}.
     *
     * @return a future that completes once the entry is as durable as the node's {@code --fsync}
     *     setting and the topic's number of replicas require
     */
    Future<Void> put(String topic, Buffer payload);

    /**
     * Returns the entry at the topic's shared cursor and advances the cursor.
     *
     * @return a future with the payload, which is empty if there is no unread entry
     */
    Future<Optional<Buffer>> get(String topic);

    /**
     * Reads the entry at the given segment and offset without moving any cursor.
     *
     * @return a future with the entry, which is empty if the offset is at or beyond the end of the
     *     segment
     */
    Future<Optional<Entry>> fetch(String topic, int segment, long offset);

    /** Appends an entry like {@link #put}, and returns its place. */
    Future<Place> append(String topic, Buffer payload);

    /**
     * Appends 1 to 2,000 entries atomically, at consecutive offsets.
     *
     * @return a future with the place of the first entry
     */
    Future<Place> appendBatch(String topic, List<Buffer> payloads);

    /**
     * Appends a record to the partition of its {@linkplain KeyedEntry#keyOf key}, as {@link
     * Partitioner} chooses it. Records and plain entries for one partition are stored in the order
     * of the calls.
     *
     * <p>A record that is {@linkplain TopicRecord#isPlain plain} is stored as a plain entry. Any
     * other record fails with {@code UNSUPPORTED} until every node of the cluster supports records.
     */
    default Future<RecordPlace> appendRecord(String topic, TopicRecord record) {
        return appendRecords(topic, List.of(record)).map(places -> places.get(0));
    }

    /**
     * Appends 1 to 200,000 records like {@link #appendRecord}. The records for one partition are
     * stored atomically, at consecutive offsets, and must fit into one frame. If the future fails,
     * the records for other partitions may have been stored, which {@link
     * WalrusClientException#mayHaveHappened} reports.
     *
     * @return a future with the place of each record, in the order of the list
     */
    default Future<List<RecordPlace>> appendRecords(String topic, List<TopicRecord> records) {
        throw new UnsupportedOperationException("this client does not support records");
    }

    /**
     * Appends 1 to 200,000 records atomically, but only if the partition ends at the expected topic
     * offset. Of several writers that expect the same end, at most one succeeds. The append is
     * resent like any other.
     *
     * @param partition a partition such as {@code orders@3}, or a topic that has only one. The
     *     records are not routed by key.
     * @param expectedOffset the offset that the first record must get, which is the end that {@link
     *     #offsets} returns
     * @return a future with the offset after the batch. It fails with an {@link
     *     OffsetConflictException} if the partition ends elsewhere.
     */
    default Future<Long> appendIfAt(
            String partition, long expectedOffset, List<TopicRecord> records) {
        throw new UnsupportedOperationException("this client does not support conditional appends");
    }

    /**
     * Appends 1 to 200,000 records atomically, unless a key has a record at or after a topic
     * offset. Writers of different keys do not conflict, and their appends overlap. The append is
     * resent like any other, but is not ordered with this client's other pending appends.
     *
     * <p>The leader remembers only recent keys, so it also refuses an offset that is too old to
     * check, such as one from before a rollover. After any conflict, read the key again and retry.
     *
     * @param topic a topic, in which the key chooses the partition of all records, or a partition
     * @param sinceOffset the offset up to which you have read the key, or the result of its last
     *     append
     * @param records those without a key are given {@code key}. The first must not have another
     *     one. A later record with another key is also stored in the partition of {@code key},
     *     where a read of its own key may not find it.
     * @return a future with the offset after the batch, or with an {@link OffsetConflictException}
     */
    default Future<Long> appendIfUnchanged(
            String topic, Buffer key, long sinceOffset, List<TopicRecord> records) {
        throw new UnsupportedOperationException("this client does not support conditional appends");
    }

    /**
     * Appends records atomically to one partition, unless an append with the same id has already
     * stored them, even in another process. Wait for each append of a producer before you make the
     * next. The records are neither routed by key nor traced.
     *
     * <p>The append is retried as {@link RetryPolicy#REPEATABLE} describes. After any failure, the
     * records may or may not be stored, so repeat the call with the same id and the same records.
     *
     * @return a future with the place of the first record. It fails with {@code NO_TOPIC} if the
     *     topic of the id was deleted.
     * @throws UnsupportedOperationException unless the client uses TCP and {@link
     *     WalrusClientOptions#isStoredOnce} is set
     */
    default Future<Place> appendOnce(String topic, AppendId id, List<TopicRecord> records) {
        throw new UnsupportedOperationException(
                "appendOnce requires a TCP client with the option storedOnce");
    }

    /**
     * Runs a {@linkplain #transaction(TransactionOptions, Function) transaction} with the default
     * options.
     */
    default <T> Future<T> transaction(Function<Transaction, Future<T>> function) {
        return transaction(new TransactionOptions(), function);
    }

    /**
     * Runs a function once, on the caller's context, and commits its changes when its future
     * succeeds. The transaction is aborted if the function throws, if its future or any change
     * fails, or if the client is closed first. Up to 256 transactions without a transactional id
     * run concurrently, and further ones wait.
     *
     * @return a future with the function's result. If it fails, nothing was committed, unless
     *     {@link WalrusClientException#mayHaveHappened} is true. That is the case if the commit has
     *     had no definite reply after a minute of retries, or five seconds after the {@linkplain
     *     TransactionOptions#getTimeoutMillis timeout}.
     */
    default <T> Future<T> transaction(
            TransactionOptions options, Function<Transaction, Future<T>> function) {
        throw new UnsupportedOperationException("this client does not support transactions");
    }

    /**
     * Returns the entry at the topic's shared cursor without advancing the cursor.
     *
     * @return a future with the payload, which is empty if there is no unread entry
     */
    Future<Optional<Buffer>> peek(String topic);

    /**
     * Returns several entries from the topic's shared cursor and advances the cursor past them. If
     * there are unread entries, at least one is returned, even if it exceeds {@code bytesMax}.
     *
     * @param entriesMax the maximum number of entries, from 1 to 2,000
     * @param bytesMax the maximum total size of the payloads, in bytes
     */
    Future<List<Buffer>> getBatch(String topic, int entriesMax, int bytesMax);

    /**
     * Reads entries from the given place without moving any cursor. If there are entries, at least
     * one is returned, even if it exceeds {@code bytesMax}.
     *
     * @param bytesMax the maximum total size of the payloads, in bytes
     */
    Future<EntryBatch> read(String topic, Place from, int bytesMax);

    /**
     * Reads like {@link #read}, but one batch may span the holes that compaction and transactions
     * leave, and may be transferred compressed.
     */
    default Future<EntryBatch> readRecords(String topic, Place from, int bytesMax) {
        return read(topic, from, bytesMax);
    }

    /** Returns the topic offsets that a partition retains. */
    default Future<OffsetRange> offsets(String topic) {
        return acceptedJson(new RecordCommand.Offsets(topic))
                .map(range -> ReportJson.read(range, OffsetRange.class));
    }

    /** Returns the topic offset of a place. Entries are numbered from 0 in each partition. */
    default Future<Long> topicOffset(String topic, Place place) {
        return acceptedJson(new RecordCommand.OffsetOf(topic, place.segment(), place.offset()))
                .map(found -> found.getLong("offset"));
    }

    /** Returns the topic offset of a record that was appended. */
    default Future<Long> topicOffset(RecordPlace record) {
        return topicOffset(record.partition().name(), record.place());
    }

    /**
     * Returns the place of a topic offset, which may be the end of the partition.
     *
     * @return a future that fails with {@code GONE} if the entry was removed, and with {@code
     *     BAD_REQUEST} if the offset is beyond the end
     */
    default Future<Place> locate(String topic, long topicOffset) {
        return accepted(new RecordCommand.Locate(topic, topicOffset))
                .map(Reply.Place.class::cast)
                .map(found -> new Place(found.segment(), found.offset()));
    }

    /**
     * Removes the entries of a partition before a topic offset. They cannot be recovered. The trim
     * stops at the first record of an open transaction, and {@link #offsets} returns the new start.
     */
    default Future<Void> trim(String topic, long topicOffset) {
        return accepted(new RecordCommand.Trim(topic, topicOffset)).mapEmpty();
    }

    /** Returns the number of partitions of a topic. */
    default Future<Integer> partitions(String topic) {
        return topicState(topic).map(state -> Math.max(1, state.partitions()));
    }

    /**
     * Creates a topic with this many partitions, or adds partitions to an existing topic. The
     * number cannot be reduced. Existing entries stay where they are, but most keys map to another
     * partition afterwards.
     *
     * @param count from 1 to 10,000
     */
    default Future<Void> setPartitions(String topic, int count) {
        return accepted(new RecordCommand.Partitions(topic, count)).mapEmpty();
    }

    /**
     * Returns the place of a named cursor. A cursor that was never committed is at the first
     * retained entry.
     */
    Future<Place> cursor(String topic, String name);

    /**
     * Returns the topic offset of a {@linkplain #cursor named cursor}. Fails with {@code GONE} if
     * the cursor is in a segment that was removed so long ago that its offsets are no longer known.
     * Such a cursor can still be {@linkplain #commit(String, String, long) committed}.
     */
    default Future<Long> cursorOffset(String topic, String name) {
        return cursor(topic, name).compose(place -> topicOffset(topic, place));
    }

    /**
     * Moves a named cursor forward. Fails with {@code CURSOR_BACK} if the cursor is already past
     * the given place.
     *
     * @param next the place of the next entry to read
     */
    Future<Void> commit(String topic, String name, Place next);

    /**
     * Moves a named cursor forward to a topic offset. Fails like {@link #locate} and {@link
     * #commit(String, String, Place)}. It takes two requests, so wait for it before you move the
     * cursor again.
     *
     * @param nextOffset the topic offset of the next entry to read
     */
    default Future<Void> commit(String topic, String name, long nextOffset) {
        TopicName.checkCursor(name);
        return locate(topic, nextOffset).compose(next -> commit(topic, name, next));
    }

    /**
     * Moves a named cursor forward or backward. After a move backward, the entries in between are
     * redelivered. A running reader does not undo the move: its next commit fails with {@code
     * CURSOR_MOVED}.
     *
     * @param from the place where the cursor is expected to be
     * @param to the new place
     * @return a future that fails with {@code CURSOR_MOVED} if the cursor is at neither place
     */
    Future<Void> seek(String topic, String name, Place from, Place to);

    /**
     * Moves a named cursor from one topic offset to another, like {@link #seek(String, String,
     * Place, Place)}. It takes several requests, so wait for it before you move the cursor again.
     *
     * @param fromOffset the {@linkplain #cursorOffset topic offset} where the cursor is expected to
     *     be
     * @return a future that fails with {@code CURSOR_MOVED} if the cursor is at neither offset, and
     *     otherwise like {@link #cursorOffset} and {@link #locate}
     */
    default Future<Void> seek(String topic, String name, long fromOffset, long toOffset) {
        Future<Place> at = cursor(topic, name);
        Future<Place> to = locate(topic, toOffset);
        // Offsets are compared, because the end of a segment and the start of the next share one.
        return at.compose(place -> topicOffset(topic, place))
                .compose(
                        offset -> {
                            if (offset == fromOffset || offset == toOffset) {
                                return to.compose(place -> seek(topic, name, at.result(), place));
                            }
                            String message =
                                    "expected the cursor %s of %s at offset %d, but it is at %d"
                                            .formatted(name, topic, fromOffset, offset);
                            var moved = new Reply.Err(ErrorCode.CURSOR_MOVED, message);
                            var asked = new Command.Cursor(topic, name);
                            return Future.failedFuture(WalrusClientException.refused(asked, moved));
                        });
    }

    /**
     * Deletes a named cursor. The plain name of a topic deletes it in every partition. Also
     * succeeds if there is no such cursor.
     */
    default Future<Void> deleteCursor(String topic, String name) {
        return accepted(new RecordCommand.DeleteCursor(topic, name)).mapEmpty();
    }

    /** Returns the places of the topic's committed cursors, by cursor name. */
    Future<Map<String, Place>> cursors(String topic);

    /**
     * Waits until there is an entry at the given place, or the segment is sealed there. The wait
     * does not delay other requests.
     *
     * @param timeoutMillis the maximum time to wait, from 0 to 60,000 milliseconds
     * @return a future with true, or with false if the wait timed out
     */
    Future<Boolean> waitFor(String topic, Place place, int timeoutMillis);

    /**
     * Waits until there is an entry at the topic's shared cursor. The wait does not delay other
     * requests.
     *
     * @param timeoutMillis the maximum time to wait, from 0 to 60,000 milliseconds
     * @return a future with true, or with false if the wait timed out
     */
    Future<Boolean> waitForShared(String topic, int timeoutMillis);

    /**
     * Returns the place of the first entry that was appended at or after the given time, or the end
     * of the topic if there is none. An entry's time comes from the clock of the node that appended
     * it. The result is never after the {@link #stableEnd}.
     */
    Future<Place> placeAt(String topic, Instant time);

    /**
     * Returns the current end of the topic, which is the place after its last entry. To start a
     * reader, a cursor or a group there, use {@link #stableEnd}.
     */
    Future<Place> end(String topic);

    /**
     * Returns the place of the last stable offset: the first record of the oldest open transaction,
     * or else the end of the topic. A reader that starts there gets all records of the open
     * transactions that commit.
     */
    default Future<Place> stableEnd(String topic) {
        return placeAt(topic, Instant.ofEpochMilli(Command.PlaceAt.STABLE_END));
    }

    /** Returns the names of all topics. */
    Future<List<String>> topics();

    /** Deletes a topic and all its entries. They cannot be recovered. */
    Future<Void> delete(String topic);

    /**
     * Sets the topic's retention rule. The cluster removes the segments that exceed the rule within
     * a minute, and they cannot be recovered.
     */
    default Future<Void> setRetention(String topic, Retention rule) {
        return accepted(new Command.Keep(topic, Optional.of(rule))).mapEmpty();
    }

    /** Removes the topic's own retention rule, so that the cluster's rule applies. */
    default Future<Void> resetRetention(String topic) {
        return accepted(new Command.Keep(topic, Optional.empty())).mapEmpty();
    }

    /** Sets the retention rule for all topics that have none of their own. */
    default Future<Void> setClusterRetention(Retention rule) {
        return accepted(new Command.KeepAll(rule)).mapEmpty();
    }

    /**
     * Reports what a retention rule would remove now, without removing anything.
     *
     * @return a future with a JSON object that includes {@code segments}, {@code entries} and
     *     {@code bytes}
     */
    default Future<JsonObject> previewRetention(String topic, Retention rule) {
        return acceptedJson(new Command.Excess(topic, Optional.of(rule)));
    }

    /** Returns the same as {@link #previewRetention}, as a record. */
    default Future<Excess> retentionExcess(String topic, Retention rule) {
        return previewRetention(topic, rule).map(json -> ReportJson.read(json, Excess.class));
    }

    /**
     * Creates a write stream that appends to the topic, with the default options. It applies
     * back-pressure based on the number of unacknowledged bytes.
     */
    default TopicWriter writer(String topic) {
        return writer(topic, new TopicWriterOptions());
    }

    /** Creates a write stream that appends to the topic, with the given batching options. */
    TopicWriter writer(String topic, TopicWriterOptions options);

    /**
     * Reads the committed records that have a record key, from a topic offset up to the end of the
     * key's partition, or up to its oldest open transaction. No cursor moves.
     *
     * <p>The first read of a range scans it, which counts towards the quota. The node then has an
     * index of all keys in it, so later reads cost only what their own key has. Each step is
     * retried as {@link RetryPolicy#REPEATABLE} describes.
     *
     * @param topic a topic, in which the key selects the partition, or a partition such as {@code
     *     orders@3}. For a topic, the result includes the partitions that the key had before others
     *     were added.
     * @param fromOffset 0 for the whole history, the {@link KeyHistory#nextOffset} of an earlier
     *     read, or {@link KeyHistory#REMAINING}
     * @return a future with the records. It fails with {@code GONE} if a part of the range was
     *     trimmed, removed by retention or lost, with {@code BAD_REQUEST} if the offset is beyond
     *     the end, and with the kind {@code INVALID} if the offset may belong to a former partition
     *     of the key or may not cover its records there, or if the records need more than 64 MiB of
     *     memory. Use {@link #readKeyPage} for such a history.
     */
    default Future<KeyHistory<Entry>> readKey(String topic, Buffer key, long fromOffset) {
        throw new UnsupportedOperationException("this client does not support reading one key");
    }

    /**
     * Like {@link #readKey}, but returns after about 4 MiB of records. Pass each page's offset to
     * the next call, until a page is the last one.
     *
     * @param fromOffset 0, {@link KeyHistory#REMAINING}, or the {@code nextOffset} of an earlier
     *     read
     */
    default Future<KeyHistoryPage<Entry>> readKeyPage(String topic, Buffer key, long fromOffset) {
        throw new UnsupportedOperationException("this client does not support reading one key");
    }

    /**
     * Creates a read stream of the topic's entries that starts at a place, a time or a named
     * cursor. By default, it waits for more entries at the end of the topic. The wait does not
     * delay other requests.
     */
    TopicReader reader(String topic, TopicReaderOptions options);

    /** Opens a view like {@link #table(String, TableViewOptions)}, with the default options. */
    default Future<TableView> table(String topic) {
        return table(topic, new TableViewOptions());
    }

    /**
     * Opens a view of the latest value of each key, which follows the topic until it is closed. The
     * topic is normally {@linkplain TopicOptions#setCompacted compacted}, but need not be.
     *
     * @return a future that completes once the view reflects every append that was acknowledged
     *     before this call, as after {@link TableView#catchUp}. Transient failures are retried for
     *     a minute.
     */
    default Future<TableView> table(String topic, TableViewOptions options) {
        throw new UnsupportedOperationException("this client does not support table views");
    }

    /**
     * Creates a read stream that consumes entries from the topic's shared cursor, as {@link #get}
     * does.
     */
    TopicTaker taker(String topic, TopicTakerOptions options);

    /**
     * Returns a handle for a group, whose workers share the topic's entries. This method sends no
     * request; use {@link TopicGroup#create} to create the group.
     */
    default TopicGroup group(String topic, String name) {
        throw new UnsupportedOperationException("this client does not support groups");
    }

    /**
     * Returns a Reactive Streams publisher of the topic's entries. Each subscriber gets its own
     * reader, and receives no more entries than it requests. Signals are delivered one at a time on
     * that reader's context. Cancelling the subscription stops the reader.
     *
     * <p>With a named cursor, a request for n more entries confirms up to n of the oldest ones.
     * With unbounded demand, an entry is confirmed when {@code onNext} returns. A cancel from
     * inside {@code onNext} confirms the entries before the current one, and a completion confirms
     * all entries. Neither applies while a subscriber that requests from outside {@code onNext} has
     * entries outstanding. Any other cancel confirms nothing, and undoes what a completion has
     * confirmed.
     *
     * <p>Demand does not always show what was processed. A subscriber that keeps entries after
     * {@code onNext} has returned, as {@code buffer} and {@code flatMap} do, can skip them after a
     * failure. One that cancels at its first entry receives it again. This method therefore logs
     * one warning for each cursor. Prefer {@link #deliveryPublisher}, which is always exact.
     */
    default Flow.Publisher<Entry> publisher(String topic, TopicReaderOptions options) {
        return StreamPublisher.ofEntries(this, topic, options, entry -> entry);
    }

    /**
     * Like {@link #publisher}, but the named cursor passes only the entries that the subscriber has
     * {@linkplain Delivery#confirm confirmed}. Reading pauses while the cursor is held back by
     * 65,536 entries.
     */
    default Flow.Publisher<Delivery<Entry>> deliveryPublisher(
            String topic, TopicReaderOptions options) {
        return StreamPublisher.ofDeliveries(
                StreamPublisher.readers(this, topic, options), entry -> entry);
    }

    /** Returns a blocking view of this client, for threads that are allowed to block. */
    default BlockingClient blocking() {
        return new BlockingClient(this);
    }

    /**
     * Returns the state of a topic, including its segments, their leaders and their entry counts.
     */
    Future<JsonObject> state(String topic);

    /** Returns the same as {@link #state}, as a record. */
    default Future<TopicState> topicState(String topic) {
        return state(topic).map(json -> ReportJson.read(json, TopicState.class));
    }

    /** Returns the size of one replica of a partition, with and without compression. */
    default Future<Usage> usage(String topic) {
        return report(new UsageCommand(topic), Usage.class);
    }

    /**
     * Counts a partition's entries among the topic offsets {@code [from, to)}, without the holes.
     */
    default Future<EntryCount> entryCount(String topic, long from, long to) {
        return report(new RecordCommand.Count(topic, from, to), EntryCount.class);
    }

    /**
     * Reports what a change would do, without making it. {@link PreviewCommand} lists the kinds.
     */
    default Future<Consequences> preview(Command.OnTopic change) {
        return report(new PreviewCommand(change.topic(), List.of(change)), Consequences.class);
    }

    /** Returns a partition's last stable offset and its open transactions. */
    default Future<PartitionStatus> partitionStatus(String topic) {
        return report(new TransactionCommand.Status(topic), PartitionStatus.class);
    }

    /** Lists the cluster's unfinished transactions, oldest first. */
    default Future<TransactionList> transactionList() {
        return report(new TransactionCommand.ListAll(), TransactionList.class);
    }

    /** Returns the state of the cluster, as seen by the node that handles the request. */
    Future<JsonObject> metrics();

    /** Returns {@link #metrics()} as a record. */
    default Future<MetricsReport> metricsReport() {
        return metrics().map(json -> ReportJson.read(json, MetricsReport.class));
    }

    /** Checks every node, topic and partition. An unhealthy cluster does not fail the future. */
    default Future<HealthReport> healthReport() {
        return report(new Command.Health(), HealthReport.class);
    }

    /** Returns the version and the limits of the node that handles the request. */
    default Future<ServerReport> serverReport() {
        return report(new Command.Hello(), ServerReport.class);
    }

    /** Lists the segments of all topics that no node can supply. */
    default Future<MissingSegments> missingSegments() {
        return report(new LossCommand.Missing(LossCommand.ALL), MissingSegments.class);
    }

    /**
     * Lists the lost entries that the node which handles the request has set aside.
     *
     * @param skipped the number of copies that earlier calls have returned
     */
    default Future<SetAsideList> setAsideList(int skipped) {
        return report(
                new SetAsideRequest.ListSetAside(LossCommand.ALL, skipped), SetAsideList.class);
    }

    /**
     * Reports the cluster's feature level, and what an upgrade would enable.
     *
     * @return a future with a JSON object that includes the {@code current} level, and the highest
     *     one that is {@code possible} with the present members
     */
    default Future<JsonObject> featureLevels() {
        var health = new Command.Health();
        var notServing = new Reply.Err(ErrorCode.NO_LEADER, "the node is starting or stopping");
        return acceptedJson(health)
                .map(json -> json.getJsonObject("feature_level"))
                .compose(
                        levels ->
                                levels == null
                                        ? Future.failedFuture(
                                                WalrusClientException.refused(health, notServing))
                                        : Future.succeededFuture(levels));
    }

    /**
     * Raises the cluster's feature level, unless it is already that high. This cannot be undone,
     * and the cluster then admits no node that lacks the level. The future fails with {@code
     * UNSUPPORTED} while a member lacks it.
     */
    default Future<Void> upgradeCluster(int level) {
        return accepted(new Command.Upgrade(level)).mapEmpty();
    }

    /**
     * Sends any protocol command.
     *
     * @return a future with the server's reply. An error reply does not fail the future, but is
     *     returned as a {@link Reply.Err}.
     */
    Future<Reply> send(Command command);

    /**
     * Closes the client. Its workers and streams stop first, and get up to five seconds to
     * acknowledge, give back and commit their entries; see {@link GroupWorker}. New requests are
     * then rejected, and pending ones may complete or time out before the client disconnects.
     */
    Future<Void> close();

    private <R extends Record> Future<R> report(Command command, Class<R> type) {
        return acceptedJson(command).map(json -> ReportJson.read(json, type));
    }

    private Future<JsonObject> acceptedJson(Command command) {
        return accepted(command).map(VerbClient::json);
    }

    private Future<Reply> accepted(Command command) {
        return send(command).map(reply -> Replies.accepted(command, reply));
    }
}
