package io.walrus.client;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.util.Objects;
import java.util.function.Predicate;

/** Options for a {@link TableView}: which keys it holds, and how much memory it may use. */
public final class TableViewOptions {

    private long bytesMax = Runtime.getRuntime().maxMemory() / 4;
    private Predicate<Buffer> keyFilter = key -> true;

    /** Creates the default options: hold every key, in up to a quarter of the heap. */
    public TableViewOptions() {}

    /** Creates a copy of the given options. */
    public TableViewOptions(TableViewOptions other) {
        bytesMax = other.bytesMax;
        keyFilter = other.keyFilter;
    }

    /**
     * Reads options in the format of {@link #toJson()}. Missing options keep their defaults.
     *
     * @throws IllegalArgumentException if a key is unknown or a value is invalid
     */
    public TableViewOptions(JsonObject json) {
        OptionsFormat.TABLE.read(json, this);
    }

    /** Returns the options as JSON, except for the key filter. */
    public JsonObject toJson() {
        return OptionsFormat.TABLE.write(this);
    }

    /**
     * Returns the maximum size of the table in bytes, beyond which the view fails. Each key counts
     * with the size of its latest record, its own size, and about 250 bytes. The default is a
     * quarter of the JVM's maximum heap.
     */
    public long getBytesMax() {
        return bytesMax;
    }

    /** Sets the {@linkplain #getBytesMax() maximum size} in bytes. It must be at least 1. */
    public TableViewOptions setBytesMax(long bytesMax) {
        this.bytesMax = Bounds.atLeast("bytesMax", bytesMax, 1);
        return this;
    }

    /** Returns the test for the keys that the view holds. By default, it accepts every key. */
    public Predicate<Buffer> getKeyFilter() {
        return keyFilter;
    }

    /**
     * Limits the view to the keys that pass a test, which must always give the same result for a
     * key. This saves memory, but the view still reads the whole topic.
     */
    public TableViewOptions setKeyFilter(Predicate<Buffer> keyFilter) {
        this.keyFilter = Objects.requireNonNull(keyFilter, "keyFilter");
        return this;
    }
}
