package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.protocol.TopicRecord;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs the updates of a table. Each catches up, computes a record, and appends it if its key is
 * unchanged. Updates of one key take turns, because they would only refuse each other. The fields
 * are confined to the view's context.
 */
final class TableUpdates {

    private static final int PENDING_MAX = 10_000;

    /**
     * The offset up to which a table knows the latest record of a key.
     *
     * @param partitions the number by which the partition was chosen, or 0 for a table of one
     *     partition
     */
    record Basis(String partition, int partitions, long offset) {}

    private final Context context;
    private final VerbClient client;
    private final TableView view;
    private final TableLoader loader;

    /** The last update of each key that has any. */
    private final Map<Buffer, Future<Void>> lastUpdates = new HashMap<>();

    private int pending;

    TableUpdates(Context context, VerbClient client, TableView view, TableLoader loader) {
        this.context = context;
        this.client = client;
        this.view = view;
        this.loader = loader;
    }

    /**
     * Any thread may call.
     *
     * @param function maps the key's latest record, if it has a value, to its next one
     */
    Future<Void> run(Buffer key, Function<@Nullable Entry, Future<TopicRecord>> function) {
        var update = new Update(key, function);
        Contexts.run(context, () -> enqueue(update));
        return Contexts.onCaller(update.done.future());
    }

    private void enqueue(Update update) {
        if (pending == PENDING_MAX) {
            update.done.fail(
                    WalrusClientException.notSent(
                            Kind.OVERLOADED,
                            PENDING_MAX
                                    + " updates of this table are already pending; wait for some to complete before starting more",
                            null));
            return;
        }
        pending++;
        Future<Void> done = update.done.future();
        Future<Void> previous = lastUpdates.put(update.key, done);
        done.onComplete(
                result -> {
                    pending--;
                    lastUpdates.remove(update.key, done);
                });
        if (previous == null) {
            update.attempt();
        } else {
            previous.onComplete(result -> Contexts.post(context, update::attempt));
        }
    }

    private final class Update {

        private final Buffer key;
        private final Function<@Nullable Entry, Future<TopicRecord>> function;
        private final Promise<Void> done = Promise.promise();
        private final long calledNanos = System.nanoTime();
        private int conflicts;

        Update(Buffer key, Function<@Nullable Entry, Future<TopicRecord>> function) {
            this.key = key;
            this.function = function;
        }

        void attempt() {
            view.catchUp().compose(current -> append()).onComplete(done::complete, this::onFailure);
        }

        private Future<Void> append() {
            Entry latest = view.entry(key);
            Basis basis = loader.basisOf(key);
            return Contexts.on(context, function.apply(latest))
                    .compose(record -> append(latest, basis, record));
        }

        private Future<Void> append(@Nullable Entry latest, Basis basis, TopicRecord record) {
            if (latest == null && record.value() == null) {
                return Future.succeededFuture();
            }
            return client.appendIfUnchanged(basis, record).compose(this::awaitVisible);
        }

        /** The record is stored, so a table that cannot show it must not fail the update. */
        private Future<Void> awaitVisible(long end) {
            return loader.basisOf(key).offset() >= end
                    ? Future.succeededFuture()
                    : view.catchUp().otherwiseEmpty();
        }

        /** The pause is random, so that competing tables fall out of step. */
        private void onFailure(Throwable failure) {
            if (failure instanceof OffsetConflictException
                    && System.nanoTime() - calledNanos < RetryPolicy.REPEAT_NANOS) {
                long millisMax = RetryPolicy.REPEATABLE.pollMillis(conflicts++ / 2);
                Contexts.delay(context, 1 + ThreadLocalRandom.current().nextLong(millisMax))
                        .onComplete(elapsed -> attempt(), cancelled -> done.fail(failure));
            } else {
                done.fail(failure);
            }
        }
    }
}
