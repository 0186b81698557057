package io.walrus.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.GroupCommand;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

final class TakeSpreadTest {
    private static final GroupCommand.Take TAKE =
            new GroupCommand.Take("jobs", "workers", 10, 1_000, 30_000, 0);

    @Test
    void partsHaveAboutTheSizeOfThePreviousOnes() {
        assertThat(partsAfter(1, 0, 1, 2)).isEqualTo(5);
        assertThat(partsAfter(1, 0, 1, 1, 1, 2)).isEqualTo(4);
    }

    @Test
    void partsDoubleWhileOnePartitionHasAllEntries() {
        assertThat(partsAfter(1, 1, 1)).isEqualTo(3);
        assertThat(partsAfter(1, 1, 1, 1)).isEqualTo(2);
        assertThat(partsAfter(1, 1, 1, 1, 1, 1)).isEqualTo(1);
    }

    @Test
    void undividedTakeWithRoomToSpareIsFollowedByADividedOne() {
        List<TakenEntry> taken = Collections.nCopies(5, entry(1, 0));

        assertThat(TakeSpread.after(TAKE, 1, taken).partsOf(TAKE)).isEqualTo(2);
    }

    @Test
    void fullTakeIsFollowedByAnUndividedOne() {
        assertThat(partsAfter(1, 0, 0, 1, 1, 2, 2, 3, 3, 4, 4)).isEqualTo(1);
    }

    @Test
    void largeEntriesAreTakenFromOnePartition() {
        assertThat(partsAfter(200, 0, 1)).isEqualTo(2);
        assertThat(partsAfter(300, 0, 1)).isEqualTo(1);
    }

    private static int partsAfter(int entryBytes, int... partitions) {
        List<TakenEntry> taken =
                Arrays.stream(partitions)
                        .mapToObj(partition -> entry(entryBytes, partition))
                        .toList();
        return TakeSpread.after(TAKE, 5, taken).partsOf(TAKE);
    }

    /** The payload follows a receipt for the first delivery of the first entry. */
    private static TakenEntry entry(int bytes, int partition) {
        Buffer taken = Buffer.buffer().appendIntLE(1).appendLongLE(0).appendIntLE(1);
        return TakenEntry.of(taken.appendBytes(new byte[bytes]), false, partition, Incarnation.ANY);
    }
}
