package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.internal.KeyPage;
import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Reads a topic's first partition by key under faults. Each page must agree with an ordinary read
 * of the final log.
 */
final class KeyLoads {
    private record Page(
            Buffer key, long from, long to, List<StoredRecord> records, long sentMoment) {}

    private final Clients clients;
    private final String topic;
    private final List<Page> pages = new ArrayList<>();

    KeyLoads(Clients clients, String topic) {
        this.clients = clients;
        this.topic = topic;
    }

    /** Reads a key through one node, from the start or from where an earlier page has ended. */
    Future<?> load(String key) {
        Timeline time = clients.time;
        long from = pages.isEmpty() || time.chance(0.7) ? 0 : time.oneOf(pages).to();
        return readFrom(
                clients.connect(), Buffer.buffer(key), from, time.oneOf(List.of(2_000, 1 << 20)));
    }

    private Future<?> readFrom(Clients.Session session, Buffer key, long from, int bytesMax) {
        String partition = clients.cluster.servesWholeTopics ? topic + "@0" : topic;
        var read = new RecordCommand.ReadKey(partition, from, bytesMax, key);
        long sentMoment = clients.time.moment();
        return session.send(clients.time.chance(0.5) ? read : new RecordCommand.History(read))
                .compose(
                        reply -> {
                            if (!(reply instanceof Reply.Batch)) {
                                return Future.succeededFuture();
                            }
                            KeyPage page = KeyPage.of(reply);
                            pages.add(
                                    new Page(
                                            key,
                                            from,
                                            page.nextOffset(),
                                            recordsIn(page),
                                            sentMoment));
                            return page.isAtEnd()
                                    ? Future.succeededFuture()
                                    : readFrom(session, key, page.nextOffset(), bytesMax)
                                            .mapEmpty();
                        });
    }

    static List<Long> offsetsIn(KeyPage page) {
        return recordsIn(page).stream().map(StoredRecord::topicOffset).toList();
    }

    private static List<StoredRecord> recordsIn(KeyPage page) {
        return page.records().stream()
                .map(placed -> StoredRecord.decode(PlacedRead.recordOf(placed)))
                .toList();
    }

    /** A page counts up to the first offset that was lost after its request. */
    void check(Collection<StoredRecord> log) {

        List<Buffer> keys =
                log.stream().flatMap(one -> Stream.ofNullable(one.record().key())).toList();
        for (int left = Math.min(10, keys.size()); left > 0; left--) {
            clients.await(load(clients.time.oneOf(keys).toString()));
        }
        assertThat(keys.isEmpty() || !pages.isEmpty()).as("a read by key has succeeded").isTrue();
        long end = log.stream().mapToLong(StoredRecord::topicOffset).max().orElse(-1) + 1;
        for (Page page : pages) {
            long valid = Math.min(end, clients.lost.firstOffsetSince(topic, page.sentMoment()));
            List<StoredRecord> expected =
                    log.stream()
                            .filter(one -> page.key().equals(one.record().key()))
                            .filter(
                                    one ->
                                            page.from() <= one.topicOffset()
                                                    && one.topicOffset()
                                                            < Math.min(valid, page.to()))
                            .sorted(Comparator.comparingLong(StoredRecord::topicOffset))
                            .toList();
            assertThat(page.records())
                    .as("%s of %s from %s to %s", page.key(), topic, page.from(), page.to())
                    .filteredOn(one -> one.topicOffset() < valid)
                    .isEqualTo(expected);
        }
    }
}
