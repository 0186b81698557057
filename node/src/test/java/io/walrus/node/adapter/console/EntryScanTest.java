package io.walrus.node.adapter.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.NodeMetadata;
import io.walrus.node.observe.page.ClusterQuery;
import io.walrus.node.observe.page.Queries;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.routing.RecordPage;
import io.walrus.node.segment.FakeMetadata;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Scans of a segment with holes, whose reads return two records at a time. */
final class EntryScanTest {

    private static final List<Long> STORED = List.of(2L, 3L, 7L, 90L, 91L, 150L);
    private static final long END = 200;

    @Test
    void forwardScanCrossesHoles() {
        assertThat(scan(0, END)).containsExactly(150L, 91L, 90L, 7L, 3L, 2L);
        assertThat(scan(4, 91)).containsExactly(90L, 7L);
    }

    @Test
    void backwardScanCrossesHoles() {
        assertThat(scan(END, 0)).containsExactly(150L, 91L, 90L, 7L, 3L, 2L);
        assertThat(scan(91, 3)).containsExactly(90L, 7L, 3L);
    }

    private static List<Long> scan(long origin, long limit) {
        var metadata = new FakeMetadata();
        metadata.apply(new MetadataCommand.FoundCluster("c", 1, 1));
        metadata.apply(
                new MetadataCommand.RegisterNode(new NodeMetadata(1, "h:1", "h", 1, "s", 1), ""));
        metadata.apply(new MetadataCommand.CreateTopic("t", Placement.single(1)));
        ClusterQuery query = Queries.over(plane());
        var scan =
                new EntryScan(
                        query,
                        metadata.view().topic("t").orElseThrow(),
                        new TextSearch(""),
                        origin,
                        limit,
                        1);

        List<Long> found =
                scan.collect().toCompletableFuture().join().stream()
                        .map(Browse.Entry::offset)
                        .toList();

        query.end();
        assertThat(query.hasProblems()).isFalse();
        assertThat(scan.position()).isEqualTo(limit);
        return found;
    }

    private static DataPlane plane() {
        return (DataPlane)
                Proxy.newProxyInstance(
                        DataPlane.class.getClassLoader(),
                        new Class<?>[] {DataPlane.class},
                        (proxy, method, arguments) ->
                                CompletableFuture.completedStage(
                                        method.getName().equals("locate")
                                                ? new CursorPosition(1, (long) arguments[1])
                                                : read((CursorPosition) arguments[1])));
    }

    private static RecordPage read(CursorPosition from) {
        List<RecordPage.Entry> entries =
                STORED.stream()
                        .filter(offset -> offset >= from.offset())
                        .limit(2)
                        .map(
                                offset ->
                                        new RecordPage.Entry(
                                                offset,
                                                new StoredRecord(
                                                                1,
                                                                offset,
                                                                TopicRecord.of("key", "value"))
                                                        .encode()))
                        .toList();
        long next = entries.size() < 2 ? END : entries.get(1).offset() + 1;
        return new RecordPage(entries, new CursorPosition(1, next), 0);
    }
}
