package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.client.common.Contexts;
import io.walrus.protocol.TopicRecord;
import java.util.ArrayList;
import java.util.List;

/** Entries of a writer that share a request, and one acknowledgement. Guarded by the writer. */
final class WriterBatch {

    private final TopicWriterOptions options;
    private final int weightMax;
    private final List<TopicRecord> entries = new ArrayList<>();
    private final Promise<Void> acknowledged;
    private long bytes;
    private long weight;

    /**
     * @param weightMax what fits into a request, whatever the options allow
     */
    WriterBatch(Context context, TopicWriterOptions options, int weightMax) {
        this.weightMax = weightMax;
        this.acknowledged = Contexts.promise(context);
        this.options = options;
    }

    void add(TopicRecord record, long recordBytes, long entryWeight) {
        entries.add(record);
        bytes += recordBytes;
        weight += entryWeight;
    }

    boolean hasRoomFor(long recordBytes) {
        boolean fits =
                bytes + recordBytes <= options.getBatchBytesMax()
                        && weight + recordBytes + TopicWriter.ENTRY_BYTES <= weightMax;
        return entries.size() < options.getBatchEntriesMax() && (entries.isEmpty() || fits);
    }

    boolean isFull() {
        return entries.size() == options.getBatchEntriesMax()
                || bytes >= options.getBatchBytesMax();
    }

    List<TopicRecord> entries() {
        return entries;
    }

    /** What its entries weigh in the writer's queue. */
    long weight() {
        return weight;
    }

    /** The one future of all its entries. */
    Future<Void> future() {
        return acknowledged.future();
    }

    /** Tells all who wrote the entries; null: stored. */
    void settle(Throwable cause) {
        if (cause == null) {
            acknowledged.complete();
        } else {
            acknowledged.fail(cause);
        }
    }
}
