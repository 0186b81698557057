package io.walrus.node.storage.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.codec.MetadataCodec;
import io.walrus.node.segment.compaction.OldSegments;
import io.walrus.node.storage.remote.Manifest.Piece;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;

final class ManifestTest {
    private static final Manifest GOLDEN =
            new Manifest(
                    List.of(
                            new Piece(
                                    3,
                                    0,
                                    new SegmentSize(10, 900, 1_000, 2_000),
                                    RemoteCopy.of("own/7/3-a", 300, 50, 10, 2_000)),
                            new Piece(
                                    5,
                                    10,
                                    new SegmentSize(20, 1_800, 3_000, 4_000),
                                    new RemoteCopy(
                                            "own/7/5-b",
                                            false,
                                            600,
                                            60,
                                            17,
                                            -1,
                                            List.of(9L, 11L),
                                            false))));

    @Test
    void formatStaysTheSame() throws IOException {
        assertThat(Manifest.decode(golden())).contains(GOLDEN);
        assertThat(textOf(GOLDEN.encode())).isEqualTo(textOf(golden()));
    }

    @Test
    void damageNeverYieldsOtherPieces() throws IOException {
        byte[] intact = golden();
        for (int position = 0; position < intact.length; position++) {
            byte[] changed = intact.clone();
            changed[position] ^= 4;
            assertThat(Manifest.decode(changed).orElse(GOLDEN)).isEqualTo(GOLDEN);
            assertThat(Manifest.decode(Arrays.copyOf(intact, position))).isEmpty();
        }
    }

    @Test
    void largestManifestUnfoldsWithinOneProposal() {
        long large = Long.MAX_VALUE;
        var copy =
                new RemoteCopy(
                        "k".repeat(100),
                        false,
                        large,
                        Integer.MAX_VALUE,
                        large,
                        large,
                        Collections.nCopies(Manifest.ABORTED_MAX, large),
                        false);
        var piece =
                new Piece(
                        Integer.MAX_VALUE,
                        large,
                        new SegmentSize(large, large, large, large),
                        copy);
        var manifest = new Manifest(Collections.nCopies(OldSegments.FOLDED_PARTS_MAX, piece));

        byte[] command =
                new MetadataCodec()
                        .encode("command", manifest.unfolding(new SegmentId("t", 1), copy.key()));

        assertThat(command.length).isLessThan(1 << 20);
    }

    private static byte[] golden() throws IOException {
        try (InputStream in = ManifestTest.class.getResourceAsStream("manifest-1.json.gz")) {
            return in.readAllBytes();
        }
    }

    private static String textOf(byte[] manifest) throws IOException {
        try (var in = new GZIPInputStream(new ByteArrayInputStream(manifest))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
