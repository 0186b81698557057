package io.walrus.node.operation.transaction;

import static io.walrus.node.NodeFixture.await;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.Transaction;
import io.walrus.client.TransactionOptions;
import io.walrus.client.WalrusClient;
import io.walrus.protocol.TopicRecord;
import java.util.List;
import java.util.stream.Collectors;

/** A transaction of the Java client that stays open until the test ends it. */
public final class HeldTransaction {
    private final Promise<Void> body = Promise.promise();
    private final Future<Void> outcome;
    public final Transaction changes;

    public HeldTransaction(WalrusClient client, TransactionOptions options) {
        Promise<Transaction> begun = Promise.promise();
        outcome =
                client.transaction(
                                options,
                                tx -> {
                                    begun.complete(tx);
                                    return body.future();
                                })
                        .onFailure(begun::tryFail);
        changes = await(begun.future());
    }

    public HeldTransaction(WalrusClient client) {
        this(client, new TransactionOptions());
    }

    /** Stores a record whose key is its value. */
    public HeldTransaction with(String topic, String value) {
        await(changes.append(topic, TopicRecord.of(value, value)));
        return this;
    }

    public Future<Void> commit() {
        body.complete();
        return outcome;
    }

    public void abort() {
        body.fail("aborted by the test");
        await(outcome.otherwiseEmpty());
    }

    /** Returns the values that a reader gets now. */
    public static List<String> committed(WalrusClient client, String topic) {
        return await(
                client.reader(topic, new TopicReaderOptions().setEndingAtEnd(true))
                        .collect(
                                Collectors.mapping(
                                        entry -> entry.payload().toString(), Collectors.toList())));
    }
}
