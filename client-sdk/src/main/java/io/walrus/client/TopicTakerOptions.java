package io.walrus.client;

import io.vertx.core.json.JsonObject;
import io.walrus.protocol.Command;

/**
 * Options for a {@link TopicTaker}: how many entries it takes at once, and what it does at the end
 * of the topic.
 */
public final class TopicTakerOptions {

    private static final int BYTES_MAX = 256 << 10;

    private int entriesMax = 100;
    private boolean endingAtEnd;

    /**
     * Creates the default options: take up to 100 entries at once, and wait for more at the end.
     */
    public TopicTakerOptions() {}

    /** Creates a copy of the given options. */
    public TopicTakerOptions(TopicTakerOptions other) {
        entriesMax = other.entriesMax;
        endingAtEnd = other.endingAtEnd;
    }

    /**
     * Reads options in the format of {@link #toJson()}. Missing options keep their defaults.
     *
     * @throws IllegalArgumentException if a key is unknown or a value is invalid
     */
    public TopicTakerOptions(JsonObject json) {
        OptionsFormat.TAKER.read(json, this);
    }

    /** Returns the options as JSON, each under the name of its property. */
    public JsonObject toJson() {
        return OptionsFormat.TAKER.write(this);
    }

    /**
     * Returns the maximum number of entries that one request takes. This is also the most that a
     * crash of this process can lose. A request never takes more entries than there is demand for.
     * The default is 100.
     */
    public int getEntriesMax() {
        return entriesMax;
    }

    /** Sets the maximum number of entries that one request takes, from 1 to 2,000. */
    public TopicTakerOptions setEntriesMax(int entriesMax) {
        this.entriesMax = Bounds.between("entriesMax", entriesMax, 1, Command.BATCH_ENTRIES_MAX);
        return this;
    }

    /**
     * Returns whether the stream ends when there are no unread entries. The default is false, which
     * makes it wait for more.
     */
    public boolean isEndingAtEnd() {
        return endingAtEnd;
    }

    /**
     * Sets whether the stream ends when there are no unread entries instead of waiting for more.
     */
    public TopicTakerOptions setEndingAtEnd(boolean endingAtEnd) {
        this.endingAtEnd = endingAtEnd;
        return this;
    }

    /** How many payload bytes one request takes at most, if it takes more than one entry. */
    int bytesMax() {
        return BYTES_MAX;
    }
}
