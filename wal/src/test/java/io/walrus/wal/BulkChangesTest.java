package io.walrus.wal;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.sim.DiskCall;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Creating, sealing and deleting many topics with one call. */
final class BulkChangesTest {
    private static final List<String> TOPICS =
            IntStream.range(0, 40).mapToObj(n -> "t" + n).toList();

    private final LogOnDisk log = new LogOnDisk(FsyncPolicy.each(), Backend.FILE_CHANNEL);

    @Test
    void eachBulkChangeSyncsTheCatalogOnceAndSurvivesAPowerCut() {
        var syncs = new AtomicInteger();
        log.disk.onCall(
                (call, path) -> syncs.addAndGet(call == DiskCall.FORCE && isCatalog(path) ? 1 : 0));
        assertThat(log.wal.createAll(TOPICS)).isEmpty();
        TOPICS.forEach(topic -> log.wal.append(topic, LogOnDisk.bytes(topic)));
        assertThat(log.wal.sealAll(TOPICS)).isEmpty();
        assertThat(log.wal.deleteAll(TOPICS.subList(20, 40))).isEmpty();
        assertThat(syncs).hasValue(3);

        log.cutPowerAndOpen(1);
        assertThat(log.wal.topics()).containsExactlyInAnyOrderElementsOf(TOPICS.subList(0, 20));
        for (String topic : log.wal.topics()) {
            assertThat(log.wal.isSealed(topic)).isTrue();
            assertThat(log.read(topic)).containsExactly(topic);
        }
        log.wal.close();
    }

    @Test
    void aRefusedTopicDoesNotAffectTheOthers() {
        try (Wal wal = log.wal) {
            assertThat(wal.createAll(List.of("a", "not valid", "b"))).containsOnlyKeys("not valid");
            assertThat(wal.sealAll(List.of("missing", "a", "a"))).containsOnlyKeys("missing");
            assertThat(wal.deleteAll(List.of("b", "missing", "b"))).containsOnlyKeys("missing");
            assertThat(wal.topics()).containsExactly("a");
            assertThat(wal.isSealed("a")).isTrue();
        }
    }

    @Test
    void aFailedSyncFailsEveryTopicOfTheCall() {
        log.wal.createAll(TOPICS);
        log.disk.failOnce(DiskCall.FORCE, BulkChangesTest::isCatalog, 0);
        assertThat(log.wal.sealAll(TOPICS).values())
                .hasSameSizeAs(TOPICS)
                .allMatch(WalException::mayHaveHappened);
        assertThat(log.wal.isSealed("t0")).isFalse();
        log.wal.close();
    }

    private static boolean isCatalog(Path path) {
        return path.toString().contains("catalog.log");
    }
}
