package io.walrus.node.storage.packed;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.storage.SegmentStore;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.MemoryPlan;
import io.walrus.node.task.NodeMemory;
import io.walrus.wal.Entry;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The output takes about as much room as the input. */
final class PackedWriterTest extends PackedFixture {
    private static final int BATCHES = 6;

    @ParameterizedTest
    @CsvSource({
        "40000,20,true,true",
        "40000,20,false,true",
        "40000,20,true,false",
        "600000,3,true,true",
        "9000,5,true,true"
    })
    void entriesThatWereCompressedTogetherDoNotGrow(
            int bytes, int copies, boolean compresses, boolean usesZstd) {
        SegmentStore store = open("a", new PackOptions(1, 64 << 10, 0, 0.9, usesZstd));
        List<Entry> entries = batches(bytes, copies);

        write(store, entries, compresses, 1.0 / copies);

        assertThat(store.packed().storedBytes(COMPACTED)).isLessThan(4L * BATCHES * bytes / 3);
        assertThat(readAll(store, COMPACTED, 0, offset -> {})).isEqualTo(entries);
    }

    @ParameterizedTest
    @ValueSource(doubles = {0.6, 1})
    void blocksStaySmallIfTheInputWasNoSmaller(double share) {
        SegmentStore store = open("a", PackOptions.DEFAULTS);

        assertThat(write(store, batches(30_000, 8), true, share)).isEqualTo(4 * BATCHES);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void bufferedBatchIsChargedEvenBeyondTheBudget(boolean aborts) {
        SegmentStore store = open("a", PackOptions.DEFAULTS);
        var memory = new NodeMemory(new MemoryPlan(1 << 30, 8L * 1_000), 1 << 20, System::nanoTime);
        store.chargeTo(memory);
        MemoryBudget budget = memory.budget(NodeMemory.Use.BACKGROUND);
        PackedWriter writer = store.packed().writer(COMPACTED, 8);

        batches(30_000, 8)
                .subList(0, 8)
                .forEach(one -> writer.add(one.offset(), one.timestampMillis(), one.payload()));
        assertThat(budget.usedBytes()).isGreaterThan(8 * 30_000);

        if (aborts) {
            writer.abort();
        } else {
            writer.writeBlock();
        }
        assertThat(budget.usedBytes()).isZero();
    }

    /** Returns the number of blocks. */
    private static int write(
            SegmentStore store, List<Entry> entries, boolean compresses, double share) {
        PackedWriter writer = store.packed().writer(COMPACTED, entries.size(), compresses);
        writer.beginInput(share);
        entries.forEach(one -> writer.add(one.offset(), one.timestampMillis(), one.payload()));
        writer.finish();
        return writer.blockCount();
    }

    /** Each batch repeats its own random value. */
    private static List<Entry> batches(int bytes, int copies) {
        var entries = new ArrayList<Entry>();
        var value = new byte[bytes];
        for (int offset = 0; offset < BATCHES * copies; offset++) {
            new Random(offset / copies).nextBytes(value);
            entries.add(
                    new Entry(offset, MILLIS + offset / copies, entry(3, offset, MILLIS, value)));
        }
        return entries;
    }
}
