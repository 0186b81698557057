package io.walrus.client;

import io.vertx.core.json.JsonObject;

/**
 * Options for taking entries from a group: how many to take, how long to hold them, and how long to
 * wait for them. The values are validated when the options are passed to {@link TopicGroup}.
 */
public final class TakeOptions {

    private int entriesMax = 100;
    private int bytesMax = 1 << 20;
    private int holdMillis = 30_000;
    private int waitMillis = 20_000;

    /**
     * Creates the default options: wait up to 20 seconds for up to 100 entries, and hold them for
     * 30 seconds.
     */
    public TakeOptions() {}

    /** Creates a copy of the given options. */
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

    /** Returns the maximum number of entries that one request takes. The default is 100. */
    public int getEntriesMax() {
        return entriesMax;
    }

    /** Sets the maximum number of entries that one request takes, from 1 to 2,000. */
    public TakeOptions setEntriesMax(int entriesMax) {
        this.entriesMax = entriesMax;
        return this;
    }

    /**
     * Returns the maximum number of payload bytes that one request takes. A single entry may exceed
     * this limit. The default is 1 MiB.
     */
    public int getBytesMax() {
        return bytesMax;
    }

    /** Sets the maximum number of payload bytes that one request takes, from 1 byte to 64 MiB. */
    public TakeOptions setBytesMax(int bytesMax) {
        this.bytesMax = bytesMax;
        return this;
    }

    /**
     * Returns the hold time in milliseconds. An entry that is not acknowledged within this time is
     * redelivered. The default is 30,000.
     */
    public int getHoldMillis() {
        return holdMillis;
    }

    /** Sets the {@linkplain #getHoldMillis() hold time}, from 1 millisecond to 12 hours. */
    public TakeOptions setHoldMillis(int holdMillis) {
        this.holdMillis = holdMillis;
        return this;
    }

    /**
     * Returns how long a request waits if no entry is available, in milliseconds. The default is
     * 20,000.
     */
    public int getWaitMillis() {
        return waitMillis;
    }

    /** Sets how long a request waits if no entry is available, from 0 to 60,000 milliseconds. */
    public TakeOptions setWaitMillis(int waitMillis) {
        this.waitMillis = waitMillis;
        return this;
    }
}
