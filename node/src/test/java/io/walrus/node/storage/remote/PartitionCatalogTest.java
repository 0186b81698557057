package io.walrus.node.storage.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.internal.PartitionGrowth;
import io.walrus.internal.store.DirectoryStore;
import io.walrus.metadata.Compacted;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.KeyMetadata;
import io.walrus.metadata.ReadRule;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TopicSettings;
import io.walrus.metadata.TrimPoint;
import io.walrus.node.storage.remote.PartitionCatalog.Row;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PartitionCatalogTest {
    private static final SegmentSize SIZE = new SegmentSize(10, 900, 1_000, 2_000);
    private static final Row FOLDED =
            new Row(
                    3,
                    20,
                    4,
                    SIZE,
                    Optional.of(
                            new Compacted(
                                    2,
                                    10,
                                    10,
                                    List.of(new Compacted.Part(3, 0), new Compacted.Part(4, 6)),
                                    true)),
                    Optional.of(
                            new RemoteCopy(
                                    "/old#other/2/0/3-4-a",
                                    true,
                                    300,
                                    50,
                                    10,
                                    2_000,
                                    List.of(),
                                    false)));
    private static final Row GAP = new Row(5, 30, 6, SIZE, Optional.empty(), Optional.empty());
    private static final Row WITH_ABORTED =
            new Row(
                    6,
                    40,
                    7,
                    SIZE,
                    Optional.empty(),
                    Optional.of(
                            new RemoteCopy(
                                    "own/8/0/6-6-b",
                                    false,
                                    300,
                                    50,
                                    8,
                                    2_000,
                                    List.of(9L),
                                    false)));
    private static final PartitionCatalog GOLDEN =
            new PartitionCatalog(
                    "cluster",
                    List.of("former"),
                    new PartitionCatalog.Topic(
                            "orders",
                            7,
                            2,
                            new TreeMap<>(Map.of(TopicSettings.REMOTE_STORAGE, "true")),
                            ReadRule.AS_NODE,
                            3,
                            new RetentionRule(5_000, 0, 0, false)),
                    1,
                    true,
                    new TrimPoint(21, new CursorPosition(3, 1)),
                    List.of(FOLDED, GAP, WITH_ABORTED),
                    new TreeMap<>());

    @Test
    void formatStaysTheSame() throws IOException {
        try (InputStream golden = getClass().getResourceAsStream("catalog-1.json.gz")) {
            assertThat(PartitionCatalog.decode(golden.readAllBytes())).contains(GOLDEN);
        }
    }

    @Test
    void catalogKeepsTheEndsOfAGrownTopic() throws IOException {
        try (InputStream golden = getClass().getResourceAsStream("catalog-1-grown.json.gz")) {
            PartitionCatalog grown = PartitionCatalog.decode(golden.readAllBytes()).orElseThrow();

            assertThat(grown.growthEnds()).isEqualTo(Map.of(2, 25L));
            assertThat(PartitionCatalog.decode(grown.encode())).contains(grown);
            assertThat(PartitionGrowth.endsAfter(grown.growthEnds(), grown.topic().partitions(), 4))
                    .isEqualTo(Map.of(2, 25L, 3, KeyMetadata.PENDING));
            assertThat(
                            PartitionGrowth.endsAfter(
                                    GOLDEN.growthEnds(), GOLDEN.topic().partitions(), 4))
                    .isEmpty();
        }
    }

    @Test
    void damageNeverYieldsAnotherCatalog() throws IOException {
        byte[] intact = GOLDEN.encode();
        assertThat(PartitionCatalog.decode(intact)).contains(GOLDEN);
        for (int position = 0; position < intact.length; position++) {
            byte[] changed = intact.clone();
            changed[position] ^= 4;
            assertThat(PartitionCatalog.decode(changed).orElse(GOLDEN)).isEqualTo(GOLDEN);
        }
    }

    @Test
    void newestIntactCatalogCounts(@TempDir Path dir) throws IOException {
        var store = new DirectoryStore(dir);
        store.create("own/catalog/8/9-ffffffffffffffff", GOLDEN.withRows(List.of()).encode());
        store.create("own/catalog/8/10-0000000000000000", GOLDEN.encode());
        store.create("own/catalog/8/11-0000000000000000", new byte[9]);

        assertThat(CatalogKey.firstIntact(store, CatalogKey.list(store, "own", 8)))
                .map(CatalogKey.Found::catalog)
                .contains(GOLDEN);
    }
}
