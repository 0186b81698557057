package io.walrus.wal.released;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.wal.Backend;
import io.walrus.wal.Backends;
import io.walrus.wal.Entry;
import io.walrus.wal.SimulatedWal;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import io.walrus.wal.WalOptions;
import io.walrus.wal.tool.WalTool;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** What a released version wrote opens, whole, and goes on. */
@Tag("slow")
class ReleasedLogsTest {

    private static final int READ_BYTES = 1 << 20;

    private static final Set<String> NEITHER_CLOSED_NOR_SYNCED =
            Set.of(
                    "v1/failed",
                    "v1/failed-sync",
                    "v1/killed-channel-tails",
                    "v1/killed-mapped-tails");

    @TempDir private Path dir;

    static Stream<Arguments> everyLogWithEachBackend() throws IOException, URISyntaxException {
        return Golden.all().stream()
                .flatMap(golden -> Backends.here().map(backend -> Arguments.of(golden, backend)));
    }

    @ParameterizedTest
    @MethodSource("everyLogWithEachBackend")
    void everythingIsThereAndGoesOn(Golden golden, Backend backend) throws IOException {
        golden.unpack(dir);
        assertThat(verified()).endsWith("nothing is damaged\n");
        WalOptions options = WalOptions.in(dir).backend(backend);
        String after;
        try (Wal wal = Wal.open(options)) {
            assertThat(wal.recovery().damages()).isEmpty();
            assertThat(wal.recovery().cuts()).isEmpty();
            assertThat(SimulatedWal.lossMark(wal).loss().isPresent())
                    .isEqualTo(NEITHER_CLOSED_NOR_SYNCED.contains(golden.name()));
            assertThat(textOf(wal)).isEqualTo(golden.text());
            for (String topic : wal.topics()) {
                goOn(wal, topic);
            }
            assertThat(wal.append("gone", new byte[0])).isZero();
            assertThat(wal.cursors("gone")).isEmpty();
            after = textOf(wal);
        }
        try (Wal wal = Wal.open(options)) {
            assertThat(wal.recovery().damages()).isEmpty();
            assertThat(textOf(wal)).isEqualTo(after);
        }
    }

    /** Reads on from every cursor to the end, and appends behind it. */
    private static void goOn(Wal wal, String topic) {
        long end = wal.endOffset(topic);
        Map<String, Long> cursors = wal.cursors(topic);
        long next = Math.max(cursors.getOrDefault("", 0L), wal.startOffset(topic));
        for (long offset = next; offset < end; offset++) {
            assertThat(wal.readNext(topic, true)).map(Entry::offset).hasValue(offset);
        }
        assertThat(wal.readNext(topic, true)).isEmpty();
        cursors.forEach((cursor, position) -> wal.commit(topic, cursor, end));
        assertThat(wal.cursors(topic)).allSatisfy((name, at) -> assertThat(at).isEqualTo(end));
        if (wal.isSealed(topic)) {
            assertThatThrownBy(() -> wal.append(topic, new byte[0]))
                    .isInstanceOfSatisfying(
                            WalException.class,
                            refused ->
                                    assertThat(refused.kind()).isEqualTo(WalException.Kind.SEALED));
        } else {
            assertThat(wal.append(topic, new byte[] {7})).isEqualTo(end);
        }
    }

    static String textOf(Wal wal) {
        var text = new LogText();
        for (String topic : wal.topics()) {
            long start = wal.startOffset(topic);
            long end = wal.endOffset(topic);
            text.topic(topic, start, end, wal.isSealed(topic), wal.cursors(topic));
            for (long offset = start; offset < end; ) {
                List<Entry> entries = wal.readAt(topic, offset, READ_BYTES);
                for (Entry entry : entries) {
                    assertThat(entry.offset()).isEqualTo(offset++);
                    text.entry(entry.offset(), entry.timestampMillis(), entry.payload());
                }
            }
        }
        return text.toString();
    }

    private String verified() {
        var out = new ByteArrayOutputStream();
        var print = new PrintStream(out, true, StandardCharsets.UTF_8);
        WalTool.run(new String[] {"verify", dir.toString()}, print, print);
        return out.toString(StandardCharsets.UTF_8).replace(System.lineSeparator(), "\n");
    }
}
