package io.walrus.node.storage.producer;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.storage.format.ProducerEpoch;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A {@link ProducerHistory} that stays encoded while a leader looks up producers in it. Most
 * producers never append again, and would take five times the memory if they were decoded.
 * Thread-safe.
 */
public final class IndexedHistory {

    private static final int INDEX_ENTRY_BYTES = 16;
    private static final int DECODED_PRODUCER_BYTES = 240;

    private final Buffer bytes;
    private final ProducerHistory head;

    /** The producers' ids in ascending order, and where each starts in the bytes. */
    private final long[] ids;

    private final int[] positions;

    /** The results of {@link #about}. They are immutable, so a race only repeats the work. */
    private final @Nullable ProducerHistory[] decoded;

    private final AtomicLong memoryBytes = new AtomicLong();

    /** The bytes are in {@link ProducerHistoryFormat}. */
    public IndexedHistory(byte[] bytes) {
        Map<Long, Integer> index = ProducerHistoryFormat.index(bytes);
        this.bytes = Buffer.buffer(bytes);
        this.head = ProducerHistoryFormat.decodeHead(bytes);
        this.ids = index.keySet().stream().mapToLong(Long::longValue).toArray();
        this.positions = index.values().stream().mapToInt(Integer::intValue).toArray();
        this.decoded = new ProducerHistory[ids.length];
        memoryBytes.set(bytes.length + (long) INDEX_ENTRY_BYTES * ids.length);
    }

    /** Returns the history without its producers. */
    public ProducerHistory head() {
        return head;
    }

    public ProducerHistory whole() {
        return ProducerHistoryFormat.decode(bytes.getBytes());
    }

    /** Returns the history with only this producer, and any that may be its other epochs. */
    public ProducerHistory about(long producer) {
        int found = Arrays.binarySearch(ids, ProducerEpoch.firstOf(producer));
        int first = found < 0 ? -found - 1 : found;
        if (!isEpochOf(producer, first)) {
            return head;
        }
        ProducerHistory known = decoded[first];
        if (known == null) {
            known = decodeEpochs(producer, first);
            decoded[first] = known;
        }
        return known;
    }

    public long memoryBytes() {
        return memoryBytes.get();
    }

    private ProducerHistory decodeEpochs(long producer, int first) {
        var epochs = new HashMap<Long, ProducerHistory.Producer>();
        for (int i = first; isEpochOf(producer, i); i++) {
            ProducerHistory.Producer epoch = ProducerHistoryFormat.producerAt(bytes, positions[i]);
            epochs.put(ids[i], epoch);
            memoryBytes.addAndGet(
                    DECODED_PRODUCER_BYTES + ProducerTable.RUN_BYTES * epoch.runs().size());
        }
        return head.withOnly(epochs);
    }

    private boolean isEpochOf(long producer, int index) {
        return index < ids.length && ids[index] <= ProducerEpoch.lastOf(producer);
    }
}
