package io.walrus.node.group;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.group.GroupChange.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Pins the snapshot that lists dead letters. The golden file has one record per line, in hex. */
final class GoldenSnapshotTest {

    private static final long DEAD = PackedPlace.of(1, 0);
    private static final long ACKNOWLEDGED_LATE = PackedPlace.of(1, 1);
    private static final long TAKEN = PackedPlace.of(1, 2);

    @Test
    void snapshotIsWrittenAsInTheGoldenFile() throws IOException {
        var state = new GroupState(new GroupSettings(1, "dead"), DEAD, false);
        state.apply(new GroupChange(Kind.TAKE, 100, new long[] {DEAD, ACKNOWLEDGED_LATE, TAKEN}));
        state.apply(new GroupChange(Kind.BURY, 0, new long[] {DEAD, ACKNOWLEDGED_LATE}));
        state.apply(new GroupChange(Kind.ACKNOWLEDGE, 0, new long[] {ACKNOWLEDGED_LATE}));

        assertThat(GroupRecords.snapshot(state))
                .map(record -> HexFormat.of().formatHex(record.getBytes()))
                .isEqualTo(golden());
    }

    @Test
    void goldenFileDistinguishesDeadLettersFromLateAcknowledgements() throws IOException {
        var replay = new GroupReplay();
        golden().forEach(line -> replay.add(Buffer.buffer(HexFormat.of().parseHex(line))));

        GroupState state = replay.state().orElseThrow();
        assertThat(state.mayBeDead(DEAD)).isTrue();
        assertThat(state.mayBeDead(ACKNOWLEDGED_LATE)).isFalse();
        assertThat(state.isHeld(TAKEN, 1)).isTrue();
        assertThat(state.counts(0).deadLetters()).isOne();
    }

    /** Both are changes without places, which earlier releases read and ignore. */
    @Test
    void timeMarkAndStartKeepTheirBytes() {
        var state = new GroupState(new GroupSettings(0, "d"), DEAD, false);
        state.apply(GroupChange.timeMark(300));
        state.apply(GroupChange.start(DEAD));

        assertThat(GroupRecords.snapshot(state))
                .map(record -> HexFormat.of().formatHex(record.getBytes()))
                .containsExactly(
                        "010001648080808010000000000002", "0303ac0200", "0307808080801000");
    }

    private static List<String> golden() throws IOException {
        try (InputStream file =
                GoldenSnapshotTest.class.getResourceAsStream("dead-letters-1.hex")) {
            return new String(requireNonNull(file).readAllBytes(), UTF_8).lines().toList();
        }
    }
}
