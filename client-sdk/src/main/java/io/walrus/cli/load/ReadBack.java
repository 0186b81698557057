package io.walrus.cli.load;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.Place;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.WalrusClient;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;

/**
 * Verifies a run by reading the topic from the place where the run began. An acknowledged entry
 * must appear exactly once, and an entry with an unknown outcome at most once. Each client's
 * entries must be in the order in which it sent them, within each partition. Entries from other
 * writers are ignored.
 */
public final class ReadBack {

    private final SentEntries account;
    private final List<BitSet> seen = new ArrayList<>();
    private final int[] lastSequence;
    private long doubled;
    private long outOfOrder;
    private long unasked;

    private ReadBack(SentEntries account) {
        this.account = account;
        this.lastSequence = new int[account.clients()];
        for (int i = 0; i < account.clients(); i++) {
            seen.add(new BitSet());
        }
    }

    /**
     * Reads several partitions, one after the other, each from its own place to its end. The future
     * completes on the caller's context.
     */
    public static Future<LoadFindings> run(
            WalrusClient client, Map<String, Place> starts, SentEntries account) {
        ReadBack readBack = new ReadBack(account);
        Future<Void> read = Future.succeededFuture();
        for (Map.Entry<String, Place> start : starts.entrySet()) {
            read =
                    read.compose(
                            previous -> readBack.read(client, start.getKey(), start.getValue()));
        }
        return read.map(all -> readBack.findings());
    }

    private Future<Void> read(WalrusClient client, String partition, Place from) {
        Arrays.fill(lastSequence, -1);
        Promise<Void> read = Promise.promise();
        client.reader(partition, new TopicReaderOptions().setStart(from).setEndingAtEnd(true))
                .exceptionHandler(read::tryFail)
                .endHandler(end -> read.tryComplete())
                .handler(entry -> see(entry.payload()));
        return read.future();
    }

    private void see(Buffer entry) {
        EntryStamp stamp = EntryStamp.of(entry);
        if (stamp == null || stamp.run() != account.run() || stamp.client() >= account.clients()) {
            return;
        }
        int client = stamp.client();
        int sequence = stamp.sequence();
        if (seen.get(client).get(sequence)) {
            doubled++;
            return;
        }
        seen.get(client).set(sequence);
        outOfOrder += sequence < lastSequence[client] ? 1 : 0;
        lastSequence[client] = Math.max(lastSequence[client], sequence);
        boolean isExpected =
                account.acked(client).get(sequence) || account.unknown(client).get(sequence);
        unasked += isExpected ? 0 : 1;
    }

    private LoadFindings findings() {
        long found = 0;
        long lost = 0;
        for (int client = 0; client < account.clients(); client++) {
            found += seen.get(client).cardinality();
            BitSet missing = (BitSet) account.acked(client).clone();
            missing.andNot(seen.get(client));
            lost += missing.cardinality();
        }
        return new LoadFindings(found, lost, doubled, outOfOrder, unasked, 0);
    }
}
