package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.common.Contexts;
import io.walrus.protocol.TopicRecord;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs the updates of a table. Each catches up, computes a record, and appends it if its key is
 * unchanged. They run on the view's context.
 */
final class TableUpdates {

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

    private final KeyTurns turns;

    TableUpdates(Context context, VerbClient client, TableView view, TableLoader loader) {
        this.context = context;
        this.client = client;
        this.view = view;
        this.loader = loader;
        this.turns = new KeyTurns(context, "updates of this table");
    }

    /**
     * Any thread may call.
     *
     * @param function maps the key's latest record, if it has a value, to its next one
     */
    Future<Void> run(Buffer key, Function<@Nullable Entry, Future<TopicRecord>> function) {
        return turns.run(key, new Update(key, function)::attempt);
    }

    private final class Update {

        private final Buffer key;
        private final Function<@Nullable Entry, Future<TopicRecord>> function;

        Update(Buffer key, Function<@Nullable Entry, Future<TopicRecord>> function) {
            this.key = key;
            this.function = function;
        }

        Future<Void> attempt() {
            return view.catchUp().compose(current -> append());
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
    }
}
