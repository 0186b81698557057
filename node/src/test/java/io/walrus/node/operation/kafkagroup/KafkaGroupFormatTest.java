package io.walrus.node.operation.kafkagroup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.CommittedOffset;
import io.walrus.internal.KafkaGroupFormat;
import io.walrus.internal.KafkaGroupRecord;
import io.walrus.protocol.Partition;
import java.io.IOException;
import java.io.InputStream;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class KafkaGroupFormatTest {

    private static final List<KafkaGroupRecord> SNAPSHOT =
            List.of(membership("k1", "v1"), membership("k2", "v2"), offset(0, 40), offset(1, 41));
    private static final List<KafkaGroupRecord> REMOVALS =
            List.of(
                    new KafkaGroupRecord.OffsetRemoved("g", new Partition("t", 0)),
                    membership("k1", null));

    @Test
    void changesAreWrittenAsInTheGoldenFile() throws IOException {
        assertThat(KafkaGroupFormat.encode(SNAPSHOT)).containsExactly(golden().get(0));
        assertThat(KafkaGroupFormat.encode(REMOVALS)).containsExactly(golden().get(1));
    }

    @Test
    void goldenFileIsRead() throws IOException {
        var replay = new OffsetsState.Replay();
        golden().forEach(replay::add);

        assertThat(replay.state().orElseThrow().records())
                .containsExactly(membership("k2", "v2"), offset(1, 41));
    }

    @Test
    void configsAreWrittenAndReadAsInTheGoldenFile() throws IOException {
        var set = new KafkaGroupRecord.Config("g", "a", "1");
        List<Buffer> golden = golden("group-configs-1.hex");
        var replay = new OffsetsState.Replay();
        golden.forEach(replay::add);
        OffsetsState state = replay.state().orElseThrow();

        assertThat(
                        KafkaGroupFormat.encode(
                                List.of(set, new KafkaGroupRecord.Config("g", "b", null))))
                .isEqualTo(golden);
        assertThat(state.records()).containsExactly(set);
        assertThat(state.bytes()).isPositive();
        state.apply(List.of(new KafkaGroupRecord.Config("g", "a", null)));
        assertThat(state.bytes()).isZero();
    }

    @Test
    void creatorIsStoredAsInTheGoldenFileAndEndsWithItsGroup() throws IOException {
        var creator = new KafkaGroupRecord.Creator("g", "u");
        List<Buffer> golden = golden("group-creator-1.hex");
        var replay = new OffsetsState.Replay();
        golden.forEach(replay::add);
        OffsetsState state = replay.state().orElseThrow();

        assertThat(KafkaGroupFormat.encode(List.of(creator))).isEqualTo(golden);
        assertThat(state.records()).containsExactly(creator);
        state.apply(List.of(new KafkaGroupRecord.Config("g", "a", null)));
        assertThat(state.bytes()).isZero();
    }

    @Test
    void transactionsAreWrittenAndReadAsInTheGoldenFile() throws IOException {
        var open = new KafkaGroupRecord.Pending(8, offset(0, 42));
        List<KafkaGroupRecord> change =
                List.of(
                        new KafkaGroupRecord.Pending(5, offset(0, 40)),
                        new KafkaGroupRecord.Pending(6, offset(1, 41)),
                        open,
                        new KafkaGroupRecord.Ended(5, true),
                        new KafkaGroupRecord.Ended(6, false));
        List<Buffer> golden = golden("pending-offsets-1.hex");
        var replay = new OffsetsState.Replay();
        golden.forEach(replay::add);

        assertThat(KafkaGroupFormat.encode(change)).isEqualTo(golden);
        assertThat(replay.state().orElseThrow().records()).containsExactly(offset(0, 40), open);
    }

    @Test
    void removingEveryItemReleasesAllMemory() {
        var state = new OffsetsState();
        state.apply(SNAPSHOT);
        state.apply(SNAPSHOT);
        state.apply(REMOVALS);
        assertThat(state.bytes()).isPositive();

        state.apply(
                List.of(
                        new KafkaGroupRecord.OffsetRemoved("g", new Partition("t", 1)),
                        membership("k2", null)));

        assertThat(state.bytes()).isZero();
        assertThat(state.isEmpty()).isTrue();
    }

    @Test
    void newerVersionIsRefused() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new OffsetsState.Replay().add(Buffer.buffer(new byte[] {2, 1})))
                .withMessage("expected an entry of format version 1, got version 2");
    }

    @Test
    void hugeLengthIsRefusedBeforeAllocating() {
        Buffer entry = Buffer.buffer(new byte[] {1, 1, 1}).appendInt(Integer.MAX_VALUE);

        assertThatIllegalArgumentException()
                .isThrownBy(() -> new OffsetsState.Replay().add(entry))
                .withMessage("a change ends in the middle of a record");
    }

    private static KafkaGroupRecord membership(String key, @Nullable String value) {
        return new KafkaGroupRecord.Membership(
                "g", Buffer.buffer(key), value == null ? null : Buffer.buffer(value));
    }

    private static CommittedOffset offset(int index, long offset) {
        return new CommittedOffset("g", new Partition("t", index), 7, offset, 2, "é", 1_000, -1);
    }

    private static List<Buffer> golden() throws IOException {
        return golden("offsets-1.hex");
    }

    private static List<Buffer> golden(String name) throws IOException {
        try (InputStream file = KafkaGroupFormatTest.class.getResourceAsStream(name)) {
            return new String(requireNonNull(file).readAllBytes(), UTF_8)
                    .lines()
                    .map(line -> Buffer.buffer(HexFormat.of().parseHex(line)))
                    .toList();
        }
    }
}
