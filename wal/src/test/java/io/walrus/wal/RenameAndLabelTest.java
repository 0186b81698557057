package io.walrus.wal;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.wal.catalog.CatalogScan;
import io.walrus.wal.catalog.StreamRecord;
import io.walrus.wal.format.CatalogFormat;
import io.walrus.wal.format.CatalogRecord;
import io.walrus.wal.sim.DiskCall;
import io.walrus.wal.stream.TopicNaming;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

final class RenameAndLabelTest {
    private final LogOnDisk log = new LogOnDisk(FsyncPolicy.each(), Backend.FILE_CHANNEL);

    private final AtomicReference<TopicNaming> naming = new AtomicReference<>();

    @BeforeEach
    void reopenWithNaming() {
        log.wal.close();
        TopicNaming.Observer observer = naming::set;
        log.wal = Wal.open(log.options.observer(observer), log.disk);
    }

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
        naming().labelWith(topic -> -topic.length());
        append("labelled");
        assertThat(syncs).hasValue(withoutLabel);

        cutPowerAndOpen();

        assertThat(List.of("labelled", "plain", "missing"))
                .map(naming()::labelOf)
                .containsExactly(-8L, 0L, 0L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void renamedTopicKeepsEverythingAndFreesItsName(boolean sharesFiles) {
        if (sharesFiles) {
            log.wal.shareFilesAbove(0);
        }
        naming().labelWith(topic -> 7);
        append("a");
        log.wal.commit("a", "reader", 1);
        log.wal.seal("a");

        naming().renameAll(Map.of("a", "b"));
        log.wal.append("a", LogOnDisk.bytes("new"));
        assertThat(log.read("b")).containsExactly("a");
        cutPowerAndOpen();

        assertThat(log.read("a")).containsExactly("new");
        assertThat(log.read("b")).containsExactly("a");
        assertThat(log.wal.isSealed("b")).isTrue();
        assertThat(log.wal.cursor("b", "reader")).hasValue(1);
        assertThat(naming().labelOf("b")).isEqualTo(7);
    }

    @Test
    void renamedTopicCanBeDeleted() {
        append("a");
        naming().renameAll(Map.of("a", "b"));
        log.wal.delete("b");
        cutPowerAndOpen();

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
            assertThatThrownBy(() -> naming().renameAll(names)).isInstanceOf(WalException.class);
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

        assertThatThrownBy(() -> naming().renameAll(Map.of("a", "c", "b", "d")))
                .isInstanceOf(WalException.class);
        cutPowerAndOpen();

        assertThat(List.copyOf(log.wal.topics())).isIn(List.of("a", "b"), List.of("c", "d"));
        assertThat(log.wal.topics()).flatMap(log::read).containsExactly("a", "b");
    }

    @Test
    void labelledCatalogKeepsItsFormat() throws IOException {
        var created = new CatalogRecord(CatalogRecord.Kind.CREATED, 1, 0, 1, -42, "e.orders.17.1");
        try (InputStream golden = getClass().getResourceAsStream("/labelled-catalog.hex")) {
            ByteBuffer bytes =
                    ByteBuffer.wrap(
                                    HexFormat.of()
                                            .parseHex(
                                                    new String(golden.readAllBytes(), US_ASCII)
                                                            .strip()))
                            .order(ByteOrder.LITTLE_ENDIAN);

            assertThat(
                            bytes.slice(
                                    CatalogFormat.HEADER_BYTES,
                                    bytes.limit() - CatalogFormat.HEADER_BYTES))
                    .isEqualTo(CatalogFormat.bytesOf(created));
            assertThat(CatalogScan.of(bytes).streams().values())
                    .map(StreamRecord::label)
                    .containsExactly(-42L);
        }
    }

    private TopicNaming naming() {
        return Objects.requireNonNull(naming.get());
    }

    private void cutPowerAndOpen() {
        log.cutPowerAndOpen(1);
        reopenWithNaming();
    }

    private void append(String topic) {
        log.wal.append(topic, LogOnDisk.bytes(topic));
    }
}
