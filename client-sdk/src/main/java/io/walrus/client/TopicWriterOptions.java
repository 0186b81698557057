package io.walrus.client;

import io.vertx.core.json.JsonObject;
import io.walrus.protocol.Command;
import io.walrus.protocol.FrameParser;

/** Options for a {@link TopicWriter}: how it batches entries, and the size of its write queue. */
public final class TopicWriterOptions {

    private int lingerMillis;
    private int batchEntriesMax = 1_000;
    private int batchBytesMax = 32 << 10;
    private int queueBytesMax = 1 << 20;

    /**
     * Creates the default options, with which the entries written in one turn of the event loop are
     * batched and sent without delay.
     */
    public TopicWriterOptions() {}

    /** Creates a copy of the given options. */
    public TopicWriterOptions(TopicWriterOptions other) {
        lingerMillis = other.lingerMillis;
        batchEntriesMax = other.batchEntriesMax;
        batchBytesMax = other.batchBytesMax;
        queueBytesMax = other.queueBytesMax;
    }

    /**
     * Reads options in the format of {@link #toJson()}. Missing options keep their defaults.
     *
     * @throws IllegalArgumentException if a key is unknown or a value is invalid
     */
    public TopicWriterOptions(JsonObject json) {
        OptionsFormat.WRITER.read(json, this);
    }

    /** Returns the options as JSON, each under the name of its property. */
    public JsonObject toJson() {
        return OptionsFormat.WRITER.write(this);
    }

    /**
     * Returns how long a batch waits for more entries, in milliseconds. It is sent earlier if it is
     * full, if the write queue is full, or if {@link TopicWriter#end} is called. The default is 0,
     * which sends it after the current turn of the event loop.
     */
    public int getLingerMillis() {
        return lingerMillis;
    }

    /** Sets how long a batch waits for more entries, in milliseconds. It must not be negative. */
    public TopicWriterOptions setLingerMillis(int lingerMillis) {
        this.lingerMillis = Bounds.between("lingerMillis", lingerMillis, 0, Integer.MAX_VALUE);
        return this;
    }

    /**
     * Returns the maximum number of entries in a batch. A batch is stored atomically. The default
     * is 1,000.
     */
    public int getBatchEntriesMax() {
        return batchEntriesMax;
    }

    /**
     * Sets the maximum number of entries in a batch, from 1 to 2,000. With 1, each entry is sent in
     * its own request.
     */
    public TopicWriterOptions setBatchEntriesMax(int batchEntriesMax) {
        this.batchEntriesMax =
                Bounds.between("batchEntriesMax", batchEntriesMax, 1, Command.BATCH_ENTRIES_MAX);
        return this;
    }

    /**
     * Returns the maximum number of payload bytes in a batch. A larger entry is sent on its own.
     * The default is 32 KiB, which is much smaller than the write queue so that the server can work
     * on one batch while the next is in flight.
     */
    public int getBatchBytesMax() {
        return batchBytesMax;
    }

    /**
     * Sets the maximum number of payload bytes in a batch, from 1 byte to 64 MiB. A batch also
     * stays within the client's {@code frameBytesMax}.
     */
    public TopicWriterOptions setBatchBytesMax(int batchBytesMax) {
        this.batchBytesMax =
                Bounds.between(
                        "batchBytesMax", batchBytesMax, 1, FrameParser.FRAME_BYTES_MAX_CEILING);
        return this;
    }

    /**
     * Returns the number of unacknowledged bytes at which the write queue is full. The default is 1
     * MiB.
     */
    public int getQueueBytesMax() {
        return queueBytesMax;
    }

    /**
     * Sets the number of unacknowledged bytes at which the write queue is full. It must be at least
     * 1.
     */
    public TopicWriterOptions setQueueBytesMax(int queueBytesMax) {
        this.queueBytesMax = Bounds.between("queueBytesMax", queueBytesMax, 1, Integer.MAX_VALUE);
        return this;
    }
}
