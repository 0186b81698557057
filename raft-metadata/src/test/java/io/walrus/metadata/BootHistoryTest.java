package io.walrus.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.testing.Effort;
import java.util.HashSet;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class BootHistoryTest {
    private final SplittableRandom random = new SplittableRandom(1);
    private final BootHistory backup = BootHistory.NONE.booted(random).registered();

    @Test
    void copiesOfOneDirectoryGetDifferentBoots() {
        Set<Long> boots = new HashSet<>();
        for (int copy = 0; copy < 1_000; copy++) {
            boots.add(backup.booted(random).current());
        }
        assertThat(boots).hasSize(1_000).allMatch(boot -> boot > backup.current());
    }

    @Test
    void oldCopyNeverDescendsFromALaterBootOfTheOriginal() {
        NodeMetadata registered = node(backup.booted(random).current());
        BootHistory restored = backup;
        for (int start = 0; start < 300; start++) {
            restored = restored.booted(random);
            assertThat(restored.descendsFrom(registered, "store")).isFalse();
        }
    }

    @Test
    void oldCopyIsStillRecognisedAfterItGotItselfRegistered() {
        for (int attempt = 0; attempt < 100; attempt++) {
            long original = backup.booted(random).current();
            assertThat(backup.booted(random).registered().includes(original)).isFalse();
        }
    }

    @Test
    void directoryDescendsFromEachOfItsOwnBoots() {
        BootHistory seenByOthersOnly = backup.booted(random);
        BootHistory now = seenByOthersOnly.booted(random);
        for (BootHistory history : new BootHistory[] {now, now.registered().booted(random)}) {
            assertThat(history.descendsFrom(node(backup.current()), "store")).isTrue();
            assertThat(history.descendsFrom(node(seenByOthersOnly.current()), "store")).isTrue();
            assertThat(history.descendsFrom(node(now.current()), "store")).isTrue();
            assertThat(history.descendsFrom(node(now.current()), "another store")).isFalse();
        }
    }

    @Test
    void longRestartLoopKeepsItsFirstAndLastBoots() {
        BootHistory first = backup.booted(random);
        BootHistory history = first;
        for (int start = 0; start < 1_000; start++) {
            long previous = history.current();
            history = history.booted(random);
            assertThat(history.includes(previous)).isTrue();
        }
        assertThat(history.includes(first.current())).isTrue();
        assertThat(history.recent()).hasSize(BootHistory.RECENT_MAX);
    }

    @Test
    void bootsAndProposalSequencesKeepGrowingInARestartLoop() {
        BootHistory history = backup;
        // The random steps have shrunk to nothing after about 700,000 starts.
        int starts = Effort.of(800_000, 2_000_000);
        for (int start = 0; start < starts; start++) {
            long previous = history.current();
            history = history.booted(random).registered();
            if (history.current() <= previous || (history.current() << 32) <= (previous << 32)) {
                throw new AssertionError(history.current() + " follows " + previous);
            }
        }
    }

    private static NodeMetadata node(long boot) {
        return new NodeMetadata(1, "h:1", "h", 1, "store", boot);
    }
}
