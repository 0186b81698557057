package io.walrus.client;

import io.vertx.core.json.JsonObject;

/** How many entries a worker takes, and for how long. */
public final class TakeOptions {

    private int entriesMax = 100;
    private int bytesMax = 1 << 20;
    private int holdMillis = 30_000;
    private int waitMillis = 20_000;

    /** The defaults: up to 100 entries for 30 seconds, after a wait of up to 20. */
    public TakeOptions() {}

    /** A copy, which later changes of the other do not touch. */
    public TakeOptions(TakeOptions other) {
        entriesMax = other.entriesMax;
        bytesMax = other.bytesMax;
        holdMillis = other.holdMillis;
        waitMillis = other.waitMillis;
    }

    /**
     * Reads options in the format of {@link #toJson()}. Missing options keep their defaults.
     *
     * @throws IllegalArgumentException if a key is unknown or a value is invalid
     */
    public TakeOptions(JsonObject json) {
        OptionsFormat.TAKE.read(json, this);
    }

    /** Returns the options as JSON, each under the name of its property. */
    public JsonObject toJson() {
        return OptionsFormat.TAKE.write(this);
    }

    /** How many entries one request takes at most, 1 to 2,000. Default 100. */
    public int getEntriesMax() {
        return entriesMax;
    }

    /** See {@link #getEntriesMax()}. */
    public TakeOptions setEntriesMax(int entriesMax) {
        this.entriesMax = entriesMax;
        return this;
    }

    /** How many payload bytes, if it is more than one entry. Default 1 MiB. */
    public int getBytesMax() {
        return bytesMax;
    }

    /** See {@link #getBytesMax()}. */
    public TakeOptions setBytesMax(int bytesMax) {
        this.bytesMax = bytesMax;
        return this;
    }

    /** After so long without an acknowledgement an entry goes to another worker. Default 30 s. */
    public int getHoldMillis() {
        return holdMillis;
    }

    /** See {@link #getHoldMillis()}. */
    public TakeOptions setHoldMillis(int holdMillis) {
        this.holdMillis = holdMillis;
        return this;
    }

    /** How long to wait if there is no entry, 0 to 60,000. Default 20 s. */
    public int getWaitMillis() {
        return waitMillis;
    }

    /** See {@link #getWaitMillis()}. */
    public TakeOptions setWaitMillis(int waitMillis) {
        this.waitMillis = waitMillis;
        return this;
    }
}
