package io.walrus.node.storage.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.wal.Wal;
import io.walrus.wal.WalOptions;
import io.walrus.wal.health.LossMark;
import java.nio.file.Path;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class UnsureSegmentsTest {

    private static final StoredSegment FIRST = new StoredTopic("orders", 17).segment(3);
    private static final StoredSegment SECOND = new StoredTopic("orders@2", 19).segment(1);
    private static final StoredSegment THIRD = new StoredTopic("a.b", 5).segment(40);

    /** A crash between writing a list and deleting the previous one leaves two. */
    @Test
    void listsOfVersion070CountTogetherUntilNoSegmentIsLeft(@TempDir Path dir) {
        var marks = new ArrayList<LossMark>();
        LossMark.Observer observer = marks::add;
        try (Wal wal = Wal.open(WalOptions.in(dir).observer(observer))) {
            wal.append("s.unsure.1", "e.orders.17.3\ne.orders.19-2.1".getBytes(UTF_8));
            wal.append("s.unsure.2", "e.a.b.5.40".getBytes(UTF_8));

            var unsure = new UnsureSegments(wal, marks.get(0));

            assertThat(unsure.list()).containsExactlyInAnyOrder(FIRST, SECOND, THIRD);
            assertThat(unsure.contains(FIRST.topic().segment(4))).isFalse();
            unsure.remove(FIRST);
            unsure.remove(SECOND);
            unsure.save();
            assertThat(new UnsureSegments(wal, marks.get(0)).contains(THIRD)).isTrue();
            unsure.remove(THIRD);
            unsure.save();
            assertThat(wal.topics()).isEmpty();
        }
    }
}
