package io.walrus.cli.entry;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.client.Entry;
import io.walrus.client.WalrusClient;
import io.walrus.internal.KeyPage;
import io.walrus.internal.PartitionGrowth.Stay;
import io.walrus.protocol.Partition;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads one key's records for {@code walrus tail}. Unlike {@link WalrusClient#readKey}, it holds
 * only one page at a time, and continues after a gap that it has reported.
 */
final class KeyTail {

    private static final int WAIT_MILLIS_MAX = 5_000;

    private final ServerConnection connection;
    private final String partition;
    private final Buffer key;
    private final Consumer<String> notes;
    private final Queue<KeyTail> formerPartitions = new ArrayDeque<>();
    private long topicId;
    private long next;
    private long until = Long.MAX_VALUE;
    private long reportedGap = -1;

    KeyTail(
            ServerConnection connection,
            String partition,
            Buffer key,
            long fromOffset,
            Consumer<String> notes) {
        this.connection = connection;
        this.partition = partition;
        this.key = key;
        this.next = fromOffset;
        this.notes = notes;
    }

    /** Makes the records start with those of the key's former partitions. */
    void precedeWithFormerStays(TopicPartitions partitions) {
        List<Stay> stays = partitions.growth().staysOf(key, partitions.growthEnds()::endAt);
        for (Stay stay : stays.subList(0, stays.size() - 1)) {
            String name = partitions.names().get(stay.partition());
            var former = new KeyTail(connection, name, key, stay.start(), notes);
            former.until = stay.end();
            formerPartitions.add(former);
        }
        next = stays.get(stays.size() - 1).start();
        if (stays.stream().anyMatch(Stay::runsIntoLaterStay)) {
            notes.accept(
                    "the key has returned to an earlier partition, so its records are shown by partition instead of in order");
        }
    }

    /** The topic offset up to which the partition has been read. */
    long nextOffset() {
        return next;
    }

    /** Prints the last records before the current end. */
    void printLast(long wanted, Consumer<Entry> printer) {
        Queue<Entry> last = new ArrayDeque<>();
        long found =
                printFirst(
                        Long.MAX_VALUE,
                        entry -> {
                            last.add(entry);
                            if (last.size() > wanted) {
                                last.remove();
                            }
                        });
        if (found > wanted) {
            notes.accept(
                    "showing the last %,d of the key's %,d records; --from beginning shows all"
                            .formatted(wanted, found));
        }
        last.forEach(printer);
    }

    /** Prints the next records before the current end, and returns their number. */
    long printFirst(long wanted, Consumer<Entry> printer) {
        long end =
                Math.min(
                        until,
                        connection.retry(() -> connection.client().offsets(partition)).end());
        long printed = 0;
        while (!formerPartitions.isEmpty()) {
            printed += formerPartitions.remove().printFirst(wanted - printed, printer);
        }
        KeyPage page;
        do {
            page = readPage();
            for (Buffer placed : page.records()) {
                Entry entry = entryOf(page.segment(), placed);
                if (entry.topicOffset() >= end) {
                    break;
                }
                if (printed == wanted) {
                    next = entry.topicOffset();
                    return printed;
                }
                printer.accept(entry);
                printed++;
            }
            next = Math.max(next, Math.min(end, page.nextOffset()));
        } while (printed < wanted && !page.isAtEnd() && page.nextOffset() <= end);
        return printed;
    }

    /** Prints new records as they arrive. */
    void follow(
            long wanted, @Nullable Duration untilIdle, Consumer<Entry> printer, Runnable flush) {
        long idleMillisMax = untilIdle == null ? Long.MAX_VALUE : untilIdle.toMillis();
        long activeNanos = System.nanoTime();
        long left = wanted;
        while (left > 0) {
            flush.run();
            long idleMillis = Duration.ofNanos(System.nanoTime() - activeNanos).toMillis();
            if (idleMillis >= idleMillisMax) {
                return;
            }
            awaitEntry((int) Math.min(WAIT_MILLIS_MAX, idleMillisMax - idleMillis));
            long printed = printFirst(left, printer);
            left -= printed;
            activeNanos = printed > 0 ? System.nanoTime() : activeNanos;
        }
    }

    /** The next read retries or reports whatever makes the wait fail. */
    private void awaitEntry(int millis) {
        WalrusClient client = connection.client();
        ServerConnection.await(
                client.locate(partition, next)
                        .compose(place -> client.waitFor(partition, place, millis))
                        .recover(failure -> connection.timer(Math.min(millis, 200)).map(false)));
    }

    private KeyPage readPage() {
        var read = new RecordCommand.ReadKey(partition, next, KeyPage.SCANNED_BYTES_MAX, key);
        var command = topicId == 0 ? read : new PinnedCommand(topicId, 0, read);
        Reply reply = connection.retry(() -> connection.client().send(command));
        KeyPage page = KeyPage.of(ServerConnection.accepted(reply));
        topicId = page.topicId();
        if (page.gap() != KeyPage.Gap.NONE && reportedGap != next) {
            reportedGap = next;
            notes.accept(page.describeGap(partition, next));
        }
        return page;
    }

    private Entry entryOf(int segment, Buffer placed) {
        long offset = PlacedRead.offsetOf(placed);
        StoredRecord stored = StoredRecord.decode(PlacedRead.recordOf(placed));
        int index = Partition.of(partition).index();
        return new Entry(segment, offset, offset + 1, stored.record().payload(), index, stored);
    }
}
