package io.walrus.client;

import io.walrus.internal.wire.TakenPart;
import io.walrus.protocol.GroupCommand;
import java.util.List;

/**
 * Decides among how many partitions a worker's next take divides its limits.
 *
 * <p>A take lasts as long as a replicated write. If each served one partition, an entry would wait
 * for the takes of all the others. Under a backlog, however, one partition fills a whole take, and
 * dividing it would only add writes. A take is therefore divided into parts of about the size that
 * the previous one has found. They double while all entries come from one partition.
 *
 * @param partEntries the room that a partition is expected to need
 */
record TakeSpread(int partEntries, long partBytes) {

    static final TakeSpread NONE = new TakeSpread(Integer.MAX_VALUE, Long.MAX_VALUE);

    /**
     * @param parts the number of parts that the take has allowed
     * @param taken at least one entry, where those of each partition are adjacent
     */
    static TakeSpread after(GroupCommand.Take take, int parts, List<TakenEntry> taken) {
        if (taken.size() >= take.maxEntries()) {
            return NONE;
        }
        int entriesMax = 0;
        long bytesMax = 0;
        int start = 0;
        long bytes = 0;
        for (int i = 0; i < taken.size(); i++) {
            if (taken.get(i).partition() != taken.get(start).partition()) {
                start = i;
                bytes = 0;
            }
            bytes += taken.get(i).payload().length();
            entriesMax = Math.max(entriesMax, i + 1 - start);
            bytesMax = Math.max(bytesMax, bytes);
        }
        boolean isSkewed = parts > 1 && entriesMax == taken.size();
        return new TakeSpread(
                Math.max(2, isSkewed ? 2 * entriesMax : entriesMax), 2 * bytesMax + 1);
    }

    int partsOf(GroupCommand.Take take) {
        long fitting =
                Math.min((take.maxEntries() - 1) / partEntries + 1, take.maxBytes() / partBytes);
        return (int) Math.max(1, Math.min(TakenPart.COUNT_MAX, fitting));
    }
}
