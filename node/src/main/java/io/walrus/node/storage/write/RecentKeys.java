package io.walrus.node.storage.write;

import io.walrus.node.storage.format.BatchPayloads;
import io.walrus.node.storage.format.RecordKeyHash;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.storage.producer.ProducerMemory;
import io.walrus.protocol.RecordFormat;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The latest offset of each key that was recently written to one segment.
 *
 * <p>Keys are tracked from the first question on, so other segments pay nothing. Nothing is known
 * about the offsets below a <em>floor</em>, which starts at the end of the segment and passes each
 * key that is forgotten. Offsets and floors only rise, so a key that may have changed never becomes
 * unchanged again. Keys with the same hash count as one, which can only cause a refusal.
 *
 * <p>Only the segment's writer uses it, but any thread may {@link #drop} it. The lock only keeps
 * two drops apart.
 */
final class RecentKeys {

    static final int KEYS_MAX = 65_536;

    /** An entry of the map, with its two boxed numbers. */
    private static final long KEY_BYTES = 96;

    /** Memory is charged for this many keys at once, because the budget has a lock. */
    private static final int STEP_KEYS = 64;

    private final ProducerMemory budget;
    private volatile @Nullable Table table;

    RecentKeys(ProducerMemory budget) {
        this.budget = budget;
    }

    boolean isTracking() {
        return table != null;
    }

    /**
     * Whether a record's key certainly has no record in {@code [since, end)}.
     *
     * @param since an offset in the segment, which is negative if it is in an earlier one
     * @param end the offset of the segment's next entry
     */
    boolean isUnchanged(ByteBuffer record, long since, long end) {
        Table known = table;
        if (known == null) {
            known = new Table(end);
            table = known;
        }
        return since >= known.floor && known.offsets.getOrDefault(hashOfKey(record), -1L) < since;
    }

    /** Notes the appends of a write, once the log has taken it at this offset. */
    void written(List<AppendRequest> requests, long firstOffset) {
        Table known = table;
        if (known == null) {
            return;
        }
        try {
            long offset = firstOffset;
            for (AppendRequest request : requests) {
                if (request.isRecords()) {
                    known.addAll(recordsOf(request), offset);
                }
                offset += request.count();
            }
            known.account.resize(0, KEY_BYTES * STEP_KEYS * (known.offsets.size() / STEP_KEYS + 1));
        } catch (RuntimeException | OutOfMemoryError unreadable) {
            // The write stands, so a table that lacks its keys must not answer again.
            drop();
        }
    }

    /** Forgets all keys, and frees their memory. */
    synchronized void drop() {
        Table known = table;
        if (known != null) {
            table = null;
            known.account.close();
        }
    }

    /**
     * A whole batch is expanded, since raising the floor would let a busy producer starve
     * conditional writers. The request must not keep that copy while it waits for its replicas.
     */
    private static List<ByteBuffer> recordsOf(AppendRequest request) {
        return request.payloads() instanceof BatchPayloads whole
                ? whole.batch().payloads(0)
                : request.payloads();
    }

    private static long hashOfKey(ByteBuffer record) {
        int at = record.position();
        return RecordKeyHash.of(
                record, RecordFormat.keyStart(record, at), RecordFormat.keyEnd(record, at));
    }

    private final class Table {

        /** By the hash of the key, with the lowest offset first. */
        final Map<Long, Long> offsets = new LinkedHashMap<>();

        final ProducerMemory.Account account = budget.newFollowerAccount(RecentKeys.this::drop);
        long floor;

        Table(long floor) {
            this.floor = floor;
        }

        void addAll(List<ByteBuffer> records, long firstOffset) {
            long offset = firstOffset;
            for (ByteBuffer record : records) {
                if ((record.get(record.position()) & RecordFormat.KEY) != 0) {
                    add(hashOfKey(record), offset);
                }
                offset++;
            }
        }

        private void add(Long hash, long offset) {
            offsets.remove(hash);
            offsets.put(hash, offset);
            if (offsets.size() > KEYS_MAX) {
                Iterator<Long> oldest = offsets.values().iterator();
                floor = oldest.next() + 1;
                oldest.remove();
            }
        }
    }
}
