package io.walrus.cli.transfer;

import static io.walrus.cli.transfer.GzipSamples.TORN_HEADER;
import static io.walrus.cli.transfer.GzipSamples.join;
import static io.walrus.cli.transfer.GzipSamples.member;
import static io.walrus.cli.transfer.GzipSamples.slowly;
import static io.walrus.cli.transfer.GzipSamples.withWrongChecksum;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GzipInputTest {

    private static final String FIRST = lines(0, 40);
    private static final String SECOND = lines(40, 80);
    private static final byte[] BOTH = join(member(FIRST), member(SECOND));

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();

    private static String lines(int from, int to) {
        return IntStream.range(from, to)
                .mapToObj("{\"text\":\"%d\"}\n"::formatted)
                .collect(Collectors.joining());
    }

    private String read(InputStream compressed) throws IOException {
        out.reset();
        try (var in = new GzipInput(compressed)) {
            in.transferTo(out);
        }
        return out.toString(UTF_8);
    }

    @Test
    void readsAllMembersFromASlowProducer() throws IOException {
        byte[] members = join(member(""), BOTH, member(""));

        assertThat(read(slowly(members))).isEqualTo(FIRST + SECOND);
    }

    @Test
    void readsDataThatCompressesToLongRunsOfZeros() throws IOException {
        String repeated = "x".repeat(3 << 20);

        assertThat(read(slowly(member(repeated)))).isEqualTo(repeated);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 5, 4096})
    void cutAnywhereYieldsOnlyWhatWasWrittenAndFails(int zeros) {
        int boundary = member(FIRST).length;
        for (int length = 0; length < BOTH.length; length++) {
            byte[] torn = join(Arrays.copyOf(BOTH, length), new byte[zeros]);
            if (Arrays.equals(torn, member(FIRST)) || Arrays.equals(torn, BOTH)) {
                continue;
            }
            assertThatThrownBy(() -> read(new ByteArrayInputStream(torn)), "cut at %d", length)
                    .hasMessageContaining("truncated");
            assertThat(FIRST + SECOND).startsWith(out.toString(UTF_8));
            assertThat(out.size()).isGreaterThanOrEqualTo(length < boundary ? 0 : FIRST.length());
        }
    }

    @Test
    void garbageBetweenMembersIsReportedAfterTheFirstMember() {
        for (byte[] garbage : List.of(TORN_HEADER, new byte[512], "notes\n".getBytes(UTF_8))) {
            byte[] bytes = join(member(FIRST), garbage, member(SECOND));

            assertThatThrownBy(() -> read(slowly(bytes)))
                    .hasMessageContaining("byte " + member(FIRST).length);
            assertThat(out.toString(UTF_8)).isEqualTo(FIRST);
        }
    }

    @Test
    void wrongChecksumIsDamageRatherThanTruncation() {
        byte[] bytes = join(member(FIRST), withWrongChecksum(SECOND));

        assertThatThrownBy(() -> read(slowly(bytes))).hasMessageContainingAll("damaged", "CRC32");
    }

    @Test
    void flippedBitNeverChangesTheResultSilently() {
        for (int bit = 0; bit < 8 * BOTH.length; bit++) {
            byte[] flipped = BOTH.clone();
            flipped[bit / 8] ^= (byte) (1 << (bit % 8));
            try {
                // A header has fields that nothing depends on.
                assertThat(read(new ByteArrayInputStream(flipped))).isEqualTo(FIRST + SECOND);
            } catch (IOException reported) {
                assertThat(reported).hasMessageContaining("the gzip data is");
            }
        }
    }
}
