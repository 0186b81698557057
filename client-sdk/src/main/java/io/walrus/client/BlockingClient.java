package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;

/**
 * A {@link WalrusClient} for plain threads, virtual ones and worker verticles: every call waits for
 * its answer.
 *
 * <p>A call waits as long as the client's request time-out at most, and throws the {@link
 * WalrusClientException} with which the future would have failed. An interrupt ends the waiting and
 * not the request. On an event loop every call is refused with an {@link IllegalStateException}
 * before anything is sent, because the answer could never come. Closing the client is the client's.
 */
public final class BlockingClient {

    private final WalrusClient client;

    BlockingClient(WalrusClient client) {
        this.client = client;
    }

    /** The client that does not wait. */
    public WalrusClient client() {
        return client;
    }

    /** See {@link WalrusClient#register}. */
    public void register(String topic) {
        await(() -> client.register(topic));
    }

    /** See {@link WalrusClient#put}. */
    public void put(String topic, Buffer payload) {
        await(() -> client.put(topic, payload));
    }

    /** See {@link WalrusClient#append}. */
    public Place append(String topic, Buffer payload) {
        return await(() -> client.append(topic, payload));
    }

    /** See {@link WalrusClient#appendBatch}. */
    public Place appendBatch(String topic, List<Buffer> payloads) {
        return await(() -> client.appendBatch(topic, payloads));
    }

    /** See {@link WalrusClient#get}. */
    public Optional<Buffer> get(String topic) {
        return await(() -> client.get(topic));
    }

    /** See {@link WalrusClient#getBatch}. */
    public List<Buffer> getBatch(String topic, int entriesMax, int bytesMax) {
        return await(() -> client.getBatch(topic, entriesMax, bytesMax));
    }

    /** See {@link WalrusClient#read}. */
    public EntryBatch read(String topic, Place from, int bytesMax) {
        return await(() -> client.read(topic, from, bytesMax));
    }

    /** See {@link WalrusClient#waitFor}; the time to wait comes on top of the request time-out. */
    public boolean waitFor(String topic, Place place, int timeoutMillis) {
        return await(() -> client.waitFor(topic, place, timeoutMillis));
    }

    /** See {@link WalrusClient#placeAt}. */
    public Place placeAt(String topic, Instant time) {
        return await(() -> client.placeAt(topic, time));
    }

    /** See {@link WalrusClient#end}. */
    public Place end(String topic) {
        return await(() -> client.end(topic));
    }

    /** See {@link WalrusClient#cursor}. */
    public Place cursor(String topic, String name) {
        return await(() -> client.cursor(topic, name));
    }

    /** See {@link WalrusClient#commit}. */
    public void commit(String topic, String name, Place next) {
        await(() -> client.commit(topic, name, next));
    }

    /** See {@link WalrusClient#seek}. */
    public void seek(String topic, String name, Place from, Place to) {
        await(() -> client.seek(topic, name, from, to));
    }

    /** See {@link WalrusClient#topics}. */
    public List<String> topics() {
        return await(() -> client.topics());
    }

    /** See {@link WalrusClient#delete}. */
    public void delete(String topic) {
        await(() -> client.delete(topic));
    }

    private static <T> T await(Supplier<Future<T>> call) {
        requireMayWait();
        var answer = new CompletableFuture<T>();
        Context caller = Vertx.currentContext();
        if (caller == null) {
            begin(call, answer);
        } else {
            // An answer for the caller's context would wait there for the caller.
            Contexts.eventLoopOf(caller).runOnContext(turn -> begin(call, answer));
        }
        try {
            return answer.get();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw WalrusClientException.interrupted(interrupted);
        } catch (ExecutionException failed) {
            throw failed.getCause() instanceof RuntimeException cause
                    ? cause
                    : new IllegalStateException(failed.getCause());
        }
    }

    private static void requireMayWait() {
        if (Context.isOnEventLoopThread()) {
            throw new IllegalStateException(
                    "BlockingClient cannot be called on an event loop; use the futures of"
                            + " WalrusClient there, or executeBlocking");
        }
    }

    private static <T> void begin(Supplier<Future<T>> call, CompletableFuture<T> answer) {
        try {
            call.get().onComplete(answer::complete, answer::completeExceptionally);
        } catch (RuntimeException illegal) {
            answer.completeExceptionally(illegal);
        }
    }
}
