package io.walrus.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.wal.sim.DiskCall;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

final class RenameAndLabelTest {
    private final LogOnDisk log = new LogOnDisk(FsyncPolicy.each(), Backend.FILE_CHANNEL);

    @AfterEach
    void close() {
        log.wal.close();
    }

    @Test
    void labelIsDurableWithTheFirstEntryAndCostsNoSync() {
        var syncs = new AtomicInteger();
        append("warm-up");
        log.disk.onCall(
                (call, path) ->
                        syncs.addAndGet(
                                call == DiskCall.FORCE && path.toString().contains("catalog")
                                        ? 1
                                        : 0));
        append("plain");
        int withoutLabel = syncs.getAndSet(0);
        log.wal.labelNewTopics(topic -> -topic.length());
        append("labelled");
        assertThat(syncs).hasValue(withoutLabel);

        log.cutPowerAndOpen(1);

        assertThat(List.of("labelled", "plain", "missing"))
                .map(log.wal::label)
                .containsExactly(-8L, 0L, 0L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void renamedTopicKeepsEverythingAndFreesItsName(boolean sharesFiles) {
        if (sharesFiles) {
            log.wal.shareFilesAbove(0);
        }
        log.wal.labelNewTopics(topic -> 7);
        append("a");
        log.wal.commit("a", "reader", 1);
        log.wal.seal("a");

        log.wal.renameAll(Map.of("a", "b"));
        log.wal.append("a", LogOnDisk.bytes("new"));
        assertThat(log.read("b")).containsExactly("a");
        log.cutPowerAndOpen(1);

        assertThat(log.read("a")).containsExactly("new");
        assertThat(log.read("b")).containsExactly("a");
        assertThat(log.wal.isSealed("b")).isTrue();
        assertThat(log.wal.cursor("b", "reader")).hasValue(1);
        assertThat(log.wal.label("b")).isEqualTo(7);
    }

    @Test
    void renamedTopicCanBeDeleted() {
        append("a");
        log.wal.renameAll(Map.of("a", "b"));
        log.wal.delete("b");
        log.cutPowerAndOpen(1);

        assertThat(log.wal.topics()).isEmpty();
    }

    @Test
    void oneBadNameRenamesNothing() {
        append("a");
        append("b");

        for (Map<String, String> names :
                List.of(
                        Map.of("a", "b"),
                        Map.of("a", "c", "b", "c"),
                        Map.of("a", "c", "b", "not valid"),
                        Map.of("a", "c", "missing", "d"))) {
            assertThatThrownBy(() -> log.wal.renameAll(names)).isInstanceOf(WalException.class);
        }

        append("c");
        assertThat(log.wal.topics()).containsExactly("a", "b", "c");
    }

    @ParameterizedTest
    @EnumSource(names = {"WRITE", "FORCE", "RENAME", "SYNC_DIRECTORY"})
    void failureRenamesAllOrNone(DiskCall failing) {
        append("a");
        append("b");
        log.disk.failOnce(
                failing,
                path -> failing == DiskCall.SYNC_DIRECTORY || path.toString().contains("catalog"),
                0);

        assertThatThrownBy(() -> log.wal.renameAll(Map.of("a", "c", "b", "d")))
                .isInstanceOf(WalException.class);
        log.cutPowerAndOpen(1);

        assertThat(List.copyOf(log.wal.topics())).isIn(List.of("a", "b"), List.of("c", "d"));
        assertThat(log.wal.topics()).flatMap(log::read).containsExactly("a", "b");
    }

    private void append(String topic) {
        log.wal.append(topic, LogOnDisk.bytes(topic));
    }
}
