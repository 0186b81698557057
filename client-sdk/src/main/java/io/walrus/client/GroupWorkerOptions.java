package io.walrus.client;

import io.vertx.core.json.JsonObject;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;

/** How many entries a worker has at a time, and when they come again. */
public final class GroupWorkerOptions {

    private int concurrency = 10;
    private int holdMillis = 30_000;
    private int delayMillis = 1_000;
    private int delayMillisMax;

    /** The defaults: 10 entries at a time, and what fails comes again after a second. */
    public GroupWorkerOptions() {}

    /** A copy, which later changes of the other do not touch. */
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

    /** How many entries the handler has at a time, 1 to 2,000. Default 10. */
    public int getConcurrency() {
        return concurrency;
    }

    /** See {@link #getConcurrency()}; 1: one after the other. */
    public GroupWorkerOptions setConcurrency(int concurrency) {
        if (concurrency < 1 || concurrency > Command.BATCH_ENTRIES_MAX) {
            throw new IllegalArgumentException(
                    "concurrency must be between 1 and 2,000, got " + concurrency);
        }
        this.concurrency = concurrency;
        return this;
    }

    /**
     * How long after the death of this process its entries go to another one. A handler may take
     * longer: its entry is kept while the process lives. Default 30 s.
     */
    public int getHoldMillis() {
        return holdMillis;
    }

    /** See {@link #getHoldMillis()}; 1 ms to 12 hours. */
    public GroupWorkerOptions setHoldMillis(int holdMillis) {
        this.holdMillis = checked("holdMillis", 1, holdMillis);
        return this;
    }

    /** The delay before an entry is redelivered after its handler has failed. Default 1 s. */
    public int getDelayMillis() {
        return delayMillis;
    }

    /** See {@link #getDelayMillis()}; 0 to 12 hours. */
    public GroupWorkerOptions setDelayMillis(int delayMillis) {
        this.delayMillis = checked("delayMillis", 0, delayMillis);
        return this;
    }

    /**
     * The limit for exponential back-off. If it is greater than {@link #getDelayMillis()}, the
     * delay doubles with each delivery of an entry until it reaches this limit. Default 0, which
     * keeps the delay constant.
     */
    public int getDelayMillisMax() {
        return delayMillisMax;
    }

    /** Sets {@link #getDelayMillisMax()}, from 0 to 12 hours. */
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
        if (millis < least || millis > GroupCommand.HOLD_MILLIS_MAX) {
            throw new IllegalArgumentException(
                    "%s must be between %d and %d, got %d"
                            .formatted(name, least, GroupCommand.HOLD_MILLIS_MAX, millis));
        }
        return millis;
    }
}
