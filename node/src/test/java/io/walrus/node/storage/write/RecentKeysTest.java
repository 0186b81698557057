package io.walrus.node.storage.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.storage.producer.ProducerMemory;
import io.walrus.node.task.StateMemory;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.TopicRecord;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A leader that forgets keys must refuse the offsets that it can no longer check. */
final class RecentKeysTest {

    private final ProducerMemory budget = new ProducerMemory();
    private final RecentKeys keys = new RecentKeys(budget);
    private long end;

    @Test
    void keysAreTrackedFromTheFirstQuestionOn() {
        write(0, 2);
        assertThat(budget.usedBytes()).isZero();
        assertThat(isUnchanged(0, 0)).isFalse();
        write(1, 2);
        assertThat(isUnchanged(0, 2)).isTrue();
        assertThat(isUnchanged(1, 2)).isFalse();
        assertThat(isUnchanged(1, 3)).isTrue();
    }

    @Test
    void leastRecentlyWrittenKeyIsForgottenAndStaysChanged() {
        budget.chargeTo(new StateMemory(1L << 30));
        assertThat(isUnchanged(0, 0)).isTrue();
        write(0, RecentKeys.KEYS_MAX);
        write(0, 1);
        assertThat(isUnchanged(-1, 0)).isTrue();
        write(-2, -1);
        assertThat(isUnchanged(1, 1)).isFalse();
        assertThat(isUnchanged(1, 2)).isTrue();
    }

    @Test
    void shortageOfMemoryDropsTheKeys() {
        budget.chargeTo(new StateMemory(60_000));
        assertThat(isUnchanged(0, 0)).isTrue();
        write(0, 10);
        assertThat(budget.usedBytes()).isPositive();
        write(10, 1_000);
        assertThat(budget.usedBytes()).isZero();
        assertThat(isUnchanged(0, 0)).isFalse();
        assertThat(isUnchanged(0, end)).isTrue();
    }

    private void write(int fromKey, int toKey) {
        List<ByteBuffer> records =
                IntStream.range(fromKey, toKey).mapToObj(RecentKeysTest::record).toList();
        keys.written(List.of(AppendRequest.ofRecords(records, ProducerSequence.NONE, 0)), end);
        end += records.size();
    }

    private boolean isUnchanged(int key, long since) {
        return keys.isUnchanged(record(key), since, end);
    }

    private static ByteBuffer record(int key) {
        return ByteBuffer.wrap(RecordFormat.encode(TopicRecord.of("key-" + key, "")).getBytes());
    }
}
