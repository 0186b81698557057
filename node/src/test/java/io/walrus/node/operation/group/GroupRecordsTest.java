package io.walrus.node.operation.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.DeadLetter;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Groups whose entries are records. */
final class GroupRecordsTest {

    private static final TopicRecord ORDER =
            TopicRecord.of("17", "two eggs")
                    .withHeader("trace", "abc")
                    .withTimestamp(Instant.ofEpochMilli(5));

    private final OneGroup group = new OneGroup();

    @Test
    void takeReturnsValuesAndTakerReturnsRecords() {
        group.set(0);
        group.put(ORDER, ORDER.withValue(null));
        group.put("plain");

        var values = (Reply.Entries) group.ask(OneGroup.takeCommand(9));
        group.expire();
        Map<Receipt, StoredRecord> records = group.takeRecords(9);

        assertThat(values.entries())
                .map(entry -> Receipt.payloadOf(entry).toString())
                .containsExactly("two eggs", "", "plain");
        assertThat(records.values())
                .containsExactly(
                        new StoredRecord(0, 0, ORDER),
                        new StoredRecord(0, 1, ORDER.withValue(null)),
                        new StoredRecord(0, 2, TopicRecord.of(Buffer.buffer("plain"))));
    }

    @Test
    void byteLimitOfTakerCountsWholeRecords() {
        group.set(0);
        group.put(3, ORDER);
        int bytes = new StoredRecord(0, 0, ORDER).encode().length();

        Reply reply =
                group.ask(
                        new GroupCommand.TakeRecords(
                                new GroupCommand.Take("t", "g", 9, 3 * bytes - 1, 1_000, 0)));

        assertThat(((Reply.Entries) reply).entries()).hasSize(2);
    }

    @Test
    void recordKeyAndEnvelopeKeyWithTheSameBytesAreOneKey() {
        group.ask(new GroupCommand.SetByKey(OneGroup.settings(0)));
        group.put(OneGroup.keyed("größe"));
        group.put(
                TopicRecord.of("größe", "waits"), TopicRecord.of("other", OneGroup.keyed("größe")));

        assertThat(group.take(9)).map(Receipt::offset).containsExactly(0L, 2L);
    }

    @Test
    void binaryAndEmptyKeysAreOrdered() {
        group.ask(new GroupCommand.SetByKey(OneGroup.settings(0)));
        for (byte[] key : new byte[][] {{-1}, {-2}, {}, {-1}, {}}) {
            group.put(ORDER.withKey(Buffer.buffer(key)));
        }

        assertThat(group.take(9)).map(Receipt::offset).containsExactly(0L, 1L, 2L);
    }

    @Test
    void redriveRestoresRecordsThatOnlyTheirDeadLettersStillHave() {
        group.set(1);
        TopicRecord plain = TopicRecord.of(Buffer.buffer("plain"));
        List<TopicRecord> originals =
                List.of(ORDER, ORDER.withValue(null), ORDER.withValue(Buffer.buffer()), plain);
        originals.forEach(group::put);
        group.giveBack(group.take(9), 0);

        assertThat(group.segment(group.topic("dead"), 1))
                .map(value -> DeadLetter.read(value).orElseThrow().payload().toString())
                .containsExactly("two eggs", "", "", "plain");
        group.removeEntries("t");
        assertThat(group.redrive()).isEqualTo(4);
        assertThat(group.takeRecords(9).values()).map(StoredRecord::record).isEqualTo(originals);
    }

    @Test
    void redrivenRecordWaitsBehindItsKey() {
        group.ask(new GroupCommand.SetByKey(OneGroup.settings(1)));
        group.put(ORDER, ORDER);
        group.giveBack(group.take(9), 0);
        List<Receipt> second = group.take(9);

        assertThat(group.redrive()).isOne();
        assertThat(group.take(9)).isEmpty();
        group.acknowledge(second);
        assertThat(group.take(9)).map(Receipt::offset).containsExactly(0L);
    }

    @Test
    void deadLettersOfPlainEntriesStayPlainAndThoseOfRecordsFitIntoARequest() {
        group.set(1);
        group.put("plain");
        group.giveBack(group.take(9), 0);
        assertThat(group.recordAppendBytes).isEmpty();

        group.put(2_000, ORDER.withValue(Buffer.buffer(new byte[480])));
        group.giveBack(group.take(2_000), 0);

        assertThat(group.report("dead_letters")).isEqualTo(2_001);
        assertThat(group.recordAppendBytes).isNotEmpty().allMatch(bytes -> bytes < 1 << 20);
    }

    @Test
    void trimSkipsOnlyTheEntriesBeforeIt() {
        group.set(0);
        group.put(10, "entry");
        group.giveBack(group.take(4), 0);

        group.trim(2);
        assertThat(group.take(3)).map(Receipt::offset).containsExactly(2L, 3L, 4L);
        assertThat(group.report("missed")).isEqualTo(2);

        group.trim(7);
        assertThat(group.report("waiting")).isEqualTo(3);
        assertThat(group.report("missed")).isEqualTo(4);
        assertThat(group.take(9)).map(Receipt::offset).containsExactly(7L, 8L, 9L);
        assertThat(group.report("missed")).isEqualTo(4);
    }

    @Test
    void trimKeepsARedrivenEntryAndItsUntrimmedNeighbour() {
        group.set(1);
        group.put("first", "second");
        group.giveBack(group.take(9), 0);
        group.redrive();

        group.trim(1);

        assertThat(group.takeRecords(9).values())
                .map(StoredRecord::topicOffset)
                .containsExactly(0L, 1L);
    }
}
