package io.walrus.client;

import io.vertx.core.json.JsonObject;
import io.walrus.protocol.TransactionalProducer;

/** Options for a {@link Transaction}: its timeout, and whether it fences other clients. */
public final class TransactionOptions {

    private int timeoutMillis = 60_000;
    private String transactionalId = "";

    /** Creates the default options: a timeout of one minute, and no transactional id. */
    public TransactionOptions() {}

    /** Creates a copy of the given options. */
    public TransactionOptions(TransactionOptions other) {
        timeoutMillis = other.timeoutMillis;
        transactionalId = other.transactionalId;
    }

    /**
     * Reads options in the format of {@link #toJson()}. Missing options keep their defaults.
     *
     * @throws IllegalArgumentException if a key is unknown or a value is invalid
     */
    public TransactionOptions(JsonObject json) {
        OptionsFormat.TRANSACTION.read(json, this);
    }

    /** Returns the options as JSON. */
    public JsonObject toJson() {
        return OptionsFormat.TRANSACTION.write(this);
    }

    /**
     * Returns how many milliseconds after its first change a transaction is aborted. Its future
     * then fails with {@code ABORTED}, even if its function is still running. The same limit
     * applies to the wait until the function starts, but not to the function's work before its
     * first change. A request that starts or commits the transaction gets five more seconds.
     */
    public int getTimeoutMillis() {
        return timeoutMillis;
    }

    /** Sets the {@linkplain #getTimeoutMillis() timeout}, from 1 millisecond to 1 hour. */
    public TransactionOptions setTimeoutMillis(int timeoutMillis) {
        TransactionalProducer.checkTimeout(timeoutMillis);
        this.timeoutMillis = timeoutMillis;
        return this;
    }

    /** Returns the transactional id, which is empty by default. */
    public String getTransactionalId() {
        return transactionalId;
    }

    /**
     * Sets an id of up to 512 bytes that only one client can use at a time. A client takes the id
     * before it runs its first transaction with it. That aborts the open transaction of the
     * previous client, whose later ones fail with {@code FENCED} for as long as it exists.
     *
     * <p>A client runs the transactions of an id one after the other, and they must all have the
     * same timeout.
     */
    public TransactionOptions setTransactionalId(String transactionalId) {
        if (!transactionalId.isEmpty()) {
            TransactionalProducer.checkId(transactionalId);
        }
        this.transactionalId = transactionalId;
        return this;
    }
}
