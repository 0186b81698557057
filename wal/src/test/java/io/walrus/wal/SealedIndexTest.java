package io.walrus.wal;

import static io.walrus.wal.LogOnDisk.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** A sealed topic keeps only a coarse index of its files. */
final class SealedIndexTest {
    private static final int ENTRIES = 10_000;

    private final LogOnDisk log = new LogOnDisk(FsyncPolicy.none(), Backend.MAPPED, 1 << 20);

    @Test
    void entriesAreFoundInAnyOrderAfterASealAndAfterARestart() {
        log.appendTexts(0, ENTRIES);
        log.wal.seal(TOPIC);
        readBackwards();
        log.closeAndOpen();
        readBackwards();
        log.wal.close();
    }

    private void readBackwards() {
        for (int offset = ENTRIES - 1; offset >= 0; offset -= 37) {
            assertThat(log.wal.readAt(TOPIC, offset, 1).get(0).bytes())
                    .isEqualTo(LogOnDisk.bytes(LogOnDisk.text(offset)));
        }
    }
}
