package io.walrus.it.kafka;

import io.vertx.core.Future;
import io.walrus.client.Entry;
import io.walrus.client.EntryBatch;
import io.walrus.client.Place;
import io.walrus.client.WalrusClient;
import io.walrus.protocol.StoredRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Blocking calls of Walrus's own client, for comparing what the two protocols see. */
public final class NativeRecords {
    private NativeRecords() {}

    /** Reads the given number of records from the start of a partition, with READR. */
    public static List<StoredRecord> read(WalrusClient client, String partition, int count) {
        List<StoredRecord> records = new ArrayList<>();
        Place place = join(client.locate(partition, join(client.offsets(partition)).start()));
        long deadline = System.nanoTime() + KafkaClients.TIMEOUT.toNanos();
        while (records.size() < count && System.nanoTime() - deadline < 0) {
            EntryBatch batch = join(client.readRecords(partition, place, 1 << 20));
            batch.entries().stream().map(Entry::stored).forEach(records::add);
            place = batch.next();
        }
        return records;
    }

    /** Waits for the result. A failure is the cause of a {@code CompletionException}. */
    public static <T> T join(Future<T> future) {
        return future.toCompletionStage()
                .toCompletableFuture()
                .orTimeout(KafkaClients.TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .join();
    }
}
