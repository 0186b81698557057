package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.common.Contexts;
import io.walrus.protocol.TopicRecord;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A blocking view of a {@link WalrusClient}, for platform threads, virtual threads and worker
 * verticles.
 *
 * <p>Each method blocks until the reply arrives or the request times out, and throws the {@link
 * WalrusClientException} that would have failed the future, with the caller's stack trace.
 * Interrupting the thread ends the wait, but does not cancel the request.
 *
 * <p>On an event loop, where blocking could keep the reply from ever arriving, each blocking method
 * throws an {@link IllegalStateException} before it sends anything. To release the connection,
 * close the underlying {@link #client()}.
 */
public final class BlockingClient {

    private final WalrusClient client;

    BlockingClient(WalrusClient client) {
        this.client = client;
    }

    /** Returns the underlying asynchronous client. */
    public WalrusClient client() {
        return client;
    }

    /**
     * Returns a typed view of a topic, without sending a request. See {@link WalrusClient#topic}.
     */
    public <K, V> BlockingTopic<K, V> topic(String name, Codec<K> keys, Codec<V> values) {
        return new BlockingTopic<>(client.topic(name, keys, values));
    }

    /** Returns a group, without sending a request. See {@link WalrusClient#group}. */
    public BlockingGroup group(String topic, String name) {
        return new BlockingGroup(client.group(topic, name));
    }

    /** Creates a topic if it does not exist. See {@link WalrusClient#register}. */
    public void register(String topic) {
        await(() -> client.register(topic));
    }

    /** Appends an entry. See {@link WalrusClient#put}. */
    public void put(String topic, Buffer payload) {
        await(() -> client.put(topic, payload));
    }

    /** Appends an entry and returns its place. See {@link WalrusClient#append}. */
    public Place append(String topic, Buffer payload) {
        return await(() -> client.append(topic, payload));
    }

    /**
     * Appends entries atomically and returns the first place. See {@link WalrusClient#appendBatch}.
     */
    public Place appendBatch(String topic, List<Buffer> payloads) {
        return await(() -> client.appendBatch(topic, payloads));
    }

    /** Appends a record. See {@link WalrusClient#appendRecord}. */
    public RecordPlace appendRecord(String topic, TopicRecord record) {
        return await(() -> client.appendRecord(topic, record));
    }

    /** Appends records. See {@link WalrusClient#appendRecords}. */
    public List<RecordPlace> appendRecords(String topic, List<TopicRecord> records) {
        return await(() -> client.appendRecords(topic, records));
    }

    /**
     * Appends records if the partition ends at the expected offset, and returns its new end. See
     * {@link WalrusClient#appendIfAt}.
     */
    public long appendIfAt(String partition, long expectedOffset, List<TopicRecord> records) {
        return await(() -> client.appendIfAt(partition, expectedOffset, records));
    }

    /**
     * Appends records if a key is unchanged, and returns the offset after them. See {@link
     * WalrusClient#appendIfUnchanged}.
     */
    public long appendIfUnchanged(
            String topic, Buffer key, long sinceOffset, List<TopicRecord> records) {
        return await(() -> client.appendIfUnchanged(topic, key, sinceOffset, records));
    }

    /** Reads a key's records from a topic offset. See {@link WalrusClient#readKey}. */
    public KeyHistory<Entry> readKey(String topic, Buffer key, long fromOffset) {
        return await(() -> client.readKey(topic, key, fromOffset));
    }

    /** Reads a page of a key's records. See {@link WalrusClient#readKeyPage}. */
    public KeyHistoryPage<Entry> readKeyPage(String topic, Buffer key, long fromOffset) {
        return await(() -> client.readKeyPage(topic, key, fromOffset));
    }

    /**
     * Runs a {@linkplain #transaction(TransactionOptions, Consumer) transaction} with the default
     * options.
     */
    public void transaction(Consumer<Transaction> changes) {
        transaction(new TransactionOptions(), changes);
    }

    /**
     * Makes changes on the calling thread, and commits them unless that throws. The commit waits
     * for the futures of the changes, so ignore them. See {@link
     * WalrusClient#transaction(TransactionOptions, java.util.function.Function)}.
     */
    public void transaction(TransactionOptions options, Consumer<Transaction> changes) {
        Promise<Transaction> begun = Promise.promise();
        Promise<Void> made = Promise.promise();
        Promise<Void> ended = Promise.promise();
        try {
            changes.accept(
                    await(
                            () -> {
                                client.transaction(
                                                options,
                                                transaction -> {
                                                    begun.tryComplete(transaction);
                                                    return made.future();
                                                })
                                        .onFailure(begun::tryFail)
                                        .onComplete(ended);
                                return begun.future();
                            }));
        } catch (Throwable thrown) {
            made.fail(thrown);
            if (begun.future().succeeded() && !Thread.currentThread().isInterrupted()) {
                await(() -> ended.future().otherwiseEmpty());
            }
            throw thrown;
        }
        made.complete();
        await(ended::future);
    }

    /** Reads entries with their keys and headers. See {@link WalrusClient#readRecords}. */
    public EntryBatch readRecords(String topic, Place from, int bytesMax) {
        return await(() -> client.readRecords(topic, from, bytesMax));
    }

    /** Returns the retained topic offsets. See {@link WalrusClient#offsets}. */
    public OffsetRange offsets(String topic) {
        return await(() -> client.offsets(topic));
    }

    /** Returns the topic offset of a place. See {@link WalrusClient#topicOffset(String, Place)}. */
    public long topicOffset(String topic, Place place) {
        return await(() -> client.topicOffset(topic, place));
    }

    /** Returns the topic offset of a record. See {@link WalrusClient#topicOffset(RecordPlace)}. */
    public long topicOffset(RecordPlace record) {
        return await(() -> client.topicOffset(record));
    }

    /** Returns the place of a topic offset. See {@link WalrusClient#locate}. */
    public Place locate(String topic, long topicOffset) {
        return await(() -> client.locate(topic, topicOffset));
    }

    /** Removes the entries before a topic offset. See {@link WalrusClient#trim}. */
    public void trim(String topic, long topicOffset) {
        await(() -> client.trim(topic, topicOffset));
    }

    /** Returns the number of partitions. See {@link WalrusClient#partitions}. */
    public int partitions(String topic) {
        return await(() -> client.partitions(topic));
    }

    /** Creates a topic or adds partitions to it. See {@link WalrusClient#setPartitions}. */
    public void setPartitions(String topic, int count) {
        await(() -> client.setPartitions(topic, count));
    }

    /** Creates a topic with options. See {@link WalrusClient#register(String, TopicOptions)}. */
    public void register(String topic, TopicOptions options) {
        await(() -> client.register(topic, options));
    }

    /** Changes how a topic is compressed and compacted. See {@link WalrusClient#configure}. */
    public void configure(String topic, TopicOptions options) {
        await(() -> client.configure(topic, options));
    }

    /** Consumes the entry at the shared cursor. See {@link WalrusClient#get}. */
    public Optional<Buffer> get(String topic) {
        return await(() -> client.get(topic));
    }

    /** Consumes several entries from the shared cursor. See {@link WalrusClient#getBatch}. */
    public List<Buffer> getBatch(String topic, int entriesMax, int bytesMax) {
        return await(() -> client.getBatch(topic, entriesMax, bytesMax));
    }

    /** Reads entries without moving any cursor. See {@link WalrusClient#read}. */
    public EntryBatch read(String topic, Place from, int bytesMax) {
        return await(() -> client.read(topic, from, bytesMax));
    }

    /**
     * Waits for an entry at a place. The call can block for {@code timeoutMillis} plus the request
     * timeout. See {@link WalrusClient#waitFor}.
     */
    public boolean waitFor(String topic, Place place, int timeoutMillis) {
        return await(() -> client.waitFor(topic, place, timeoutMillis));
    }

    /** Returns the first place at or after a time. See {@link WalrusClient#placeAt}. */
    public Place placeAt(String topic, Instant time) {
        return await(() -> client.placeAt(topic, time));
    }

    /** Returns the current end of the topic. See {@link WalrusClient#end}. */
    public Place end(String topic) {
        return await(() -> client.end(topic));
    }

    /** Returns the place of the last stable offset. See {@link WalrusClient#stableEnd}. */
    public Place stableEnd(String topic) {
        return await(() -> client.stableEnd(topic));
    }

    /** Returns the place of a named cursor. See {@link WalrusClient#cursor}. */
    public Place cursor(String topic, String name) {
        return await(() -> client.cursor(topic, name));
    }

    /** Moves a named cursor forward. See {@link WalrusClient#commit}. */
    public void commit(String topic, String name, Place next) {
        await(() -> client.commit(topic, name, next));
    }

    /** Moves a named cursor forward or backward. See {@link WalrusClient#seek}. */
    public void seek(String topic, String name, Place from, Place to) {
        await(() -> client.seek(topic, name, from, to));
    }

    /** Returns the topic offset of a named cursor. See {@link WalrusClient#cursorOffset}. */
    public long cursorOffset(String topic, String name) {
        return await(() -> client.cursorOffset(topic, name));
    }

    /** Moves a named cursor forward. See {@link WalrusClient#commit(String, String, long)}. */
    public void commit(String topic, String name, long nextOffset) {
        await(() -> client.commit(topic, name, nextOffset));
    }

    /**
     * Moves a named cursor to a topic offset. See {@link WalrusClient#seek(String, String, long,
     * long)}.
     */
    public void seek(String topic, String name, long fromOffset, long toOffset) {
        await(() -> client.seek(topic, name, fromOffset, toOffset));
    }

    /** Returns the names of all topics. See {@link WalrusClient#topics}. */
    public List<String> topics() {
        return await(() -> client.topics());
    }

    /** Deletes a topic permanently. See {@link WalrusClient#delete}. */
    public void delete(String topic) {
        await(() -> client.delete(topic));
    }

    static <T> T await(Supplier<Future<T>> call) {
        return await(call, unused -> {});
    }

    /**
     * Makes a call and waits for its result.
     *
     * @param discard releases a result that arrives after the caller was interrupted
     */
    static <T> T await(Supplier<Future<T>> call, Consumer<T> discard) {
        requireMayWait();
        var answer = new CompletableFuture<T>();
        Future<T> pending = callFromEventLoop(call);
        pending.onComplete(answer::complete, answer::completeExceptionally);
        try {
            return answer.get();
        } catch (InterruptedException interrupted) {
            pending.onSuccess(discard::accept);
            throw interruption(interrupted);
        } catch (ExecutionException failed) {
            throw withCallersStack(failed.getCause());
        }
    }

    static void requireMayWait() {
        if (Context.isOnEventLoopThread()) {
            throw new IllegalStateException(
                    "BlockingClient cannot be called on an event loop; use the futures of"
                            + " WalrusClient there, or executeBlocking");
        }
    }

    /**
     * Makes a call on this thread, but directs its replies to an event loop. On the context of a
     * worker or virtual thread, they would wait for the blocked caller.
     */
    static <T> T callFromEventLoop(Supplier<T> call) {
        Context caller = Vertx.currentContext();
        return caller == null || caller.isEventLoopContext()
                ? call.get()
                : Contexts.callFrom(Contexts.eventLoopOf(caller), call);
    }

    static WalrusClientException interruption(InterruptedException cause) {
        Thread.currentThread().interrupt();
        return WalrusClientException.interrupted(cause).withCallersStack();
    }

    /**
     * Copies a failure, because several callers may share it. The application's own exceptions
     * cannot be copied, and stay as they are.
     */
    private static RuntimeException withCallersStack(Throwable failure) {
        if (failure instanceof WalrusClientException known) {
            return known.withCallersStack();
        }
        if (failure instanceof RecordDecodeException undecodable) {
            return new RecordDecodeException(undecodable);
        }
        if (failure.getClass() == IllegalArgumentException.class) {
            return new IllegalArgumentException(failure.getMessage(), failure);
        }
        if (failure.getClass() == IllegalStateException.class) {
            return new IllegalStateException(failure.getMessage(), failure);
        }
        return failure instanceof RuntimeException other
                ? other
                : new IllegalStateException(failure);
    }
}
