package io.walrus.wal.file;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.Backend;
import io.walrus.wal.FsyncPolicy;
import io.walrus.wal.Wal;
import io.walrus.wal.WalOptions;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PaddedVisitTest {
    private static final byte PLACEHOLDER = 8;

    @ParameterizedTest
    @CsvSource({"MAPPED, false", "MAPPED, true", "FILE_CHANNEL, false"})
    void visitorCopiesLargeEntriesItselfAndSeesOnePlaceholderOfEachRow(
            Backend backend, boolean sharesFiles, @TempDir Path dir) {
        try (Wal wal = Wal.open(WalOptions.in(dir).fsync(FsyncPolicy.none()).backend(backend))) {
            if (sharesFiles) {
                wal.shareFilesAbove(0);
            }
            List<ByteBuffer> mixed = padded(1);
            mixed.add(noise(1));
            mixed.addAll(padded(300_000));
            for (var batch :
                    List.of(padded(20_000), padded(400_000), padded(100), mixed, padded(20_000))) {
                wal.appendBatch("t", batch);
            }
            var all = new Calls(new ArrayList<>());
            var fromInside = new Calls(new ArrayList<>());

            assertThat(wal.visit("t", 0, all)).isEqualTo(601);
            assertThat(wal.visit("t", 550, fromInside)).isEqualTo(601);

            assertThat(String.join(", ", all.seen()))
                    .isEqualTo(
                            "copied 99, copied 199, row 200, entry 299, row 300, entry 399, entry 400, row 401, entry 500, copied 600");
            assertThat(fromInside.seen()).containsExactly("row 550", "entry 600");
        }
    }

    private static List<ByteBuffer> padded(int bytes) {
        var entries =
                new ArrayList<>(Collections.nCopies(99, ByteBuffer.wrap(new byte[] {PLACEHOLDER})));
        entries.add(noise(bytes));
        return entries;
    }

    private static ByteBuffer noise(int length) {
        var bytes = new byte[length];
        new Random(length).nextBytes(bytes);
        return ByteBuffer.wrap(bytes);
    }

    private record Calls(List<String> seen) implements PaddedVisitor {
        @Override
        public byte placeholder() {
            return PLACEHOLDER;
        }

        @Override
        public Next visitPadded(long offset, long timestampMillis, PaddedEntry entry) {
            ByteBuffer copy = ByteBuffer.allocate(entry.length()).put(entry.head().limit(15));
            assertThat(entry.copyVerified(15, copy.slice())).isTrue();
            assertThat(copy.clear()).isEqualTo(noise(entry.length()));
            seen.add("copied " + offset);
            return Next.FOLLOWING_FRAME;
        }

        @Override
        public boolean visit(long offset, long timestampMillis, ByteBuffer payload) {
            return seen.add(
                    (payload.equals(noise(payload.remaining())) ? "entry " : "row ") + offset);
        }
    }
}
