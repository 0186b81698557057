package io.walrus.client;

import io.vertx.core.json.JsonObject;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;

/** Options for a {@link GroupWorker}: its concurrency, and when entries are redelivered. */
public final class GroupWorkerOptions {

    private int concurrency = 10;
    private int holdMillis = 30_000;
    private int delayMillis = 1_000;
    private int delayMillisMax;

    /**
     * Creates the default options: 10 entries in flight, and redelivery 1 second after a failure.
     */
    public GroupWorkerOptions() {}

    /** Creates a copy of the given options. */
    public GroupWorkerOptions(GroupWorkerOptions other) {
        concurrency = other.concurrency;
        holdMillis = other.holdMillis;
        delayMillis = other.delayMillis;
        delayMillisMax = other.delayMillisMax;
    }

    /**
     * Reads options in the format of {@link #toJson()}. Missing options keep their defaults.
     *
     * @throws IllegalArgumentException if a key is unknown or a value is invalid
     */
    public GroupWorkerOptions(JsonObject json) {
        OptionsFormat.WORKER.read(json, this);
    }

    /** Returns the options as JSON, each under the name of its property. */
    public JsonObject toJson() {
        return OptionsFormat.WORKER.write(this);
    }

    /** Returns the maximum number of entries in flight. The default is 10. */
    public int getConcurrency() {
        return concurrency;
    }

    /**
     * Sets the maximum number of entries in flight, from 1 to 2,000. With 1, entries are handled
     * one at a time.
     */
    public GroupWorkerOptions setConcurrency(int concurrency) {
        if (concurrency < 1 || concurrency > Command.BATCH_ENTRIES_MAX) {
            throw new IllegalArgumentException(
                    "concurrency must be between 1 and 2,000, got " + concurrency);
        }
        this.concurrency = concurrency;
        return this;
    }

    /**
     * Returns the hold time in milliseconds. If this process dies, its entries go to another worker
     * after at most this time. A handler may take longer, because the worker keeps extending the
     * hold. The default is 30,000.
     */
    public int getHoldMillis() {
        return holdMillis;
    }

    /** Sets the {@linkplain #getHoldMillis() hold time}, from 1 millisecond to 12 hours. */
    public GroupWorkerOptions setHoldMillis(int holdMillis) {
        this.holdMillis = checked("holdMillis", 1, holdMillis);
        return this;
    }

    /**
     * Returns the delay in milliseconds before an entry is redelivered after its handler has
     * failed. The default is 1,000.
     */
    public int getDelayMillis() {
        return delayMillis;
    }

    /**
     * Sets the {@linkplain #getDelayMillis() redelivery delay} in milliseconds, from 0 to 12 hours.
     */
    public GroupWorkerOptions setDelayMillis(int delayMillis) {
        this.delayMillis = checked("delayMillis", 0, delayMillis);
        return this;
    }

    /**
     * Returns the limit for exponential back-off, in milliseconds. If it is greater than {@link
     * #getDelayMillis()}, the delay doubles with each delivery of an entry until it reaches this
     * limit. The default is 0, which keeps the delay constant.
     */
    public int getDelayMillisMax() {
        return delayMillisMax;
    }

    /**
     * Sets the {@linkplain #getDelayMillisMax() back-off limit} in milliseconds, from 0 to 12
     * hours.
     */
    public GroupWorkerOptions setDelayMillisMax(int delayMillisMax) {
        this.delayMillisMax = checked("delayMillisMax", 0, delayMillisMax);
        return this;
    }

    /** The delay after the given delivery, counted from 1, has failed. */
    int delayMillisAfter(int deliveries) {
        long doubled = (long) delayMillis << Math.min(Math.max(deliveries - 1, 0), 31);
        return (int) Math.max(delayMillis, Math.min(doubled, delayMillisMax));
    }

    private static int checked(String name, int least, int millis) {
        return Bounds.between(name, millis, least, GroupCommand.HOLD_MILLIS_MAX);
    }
}
