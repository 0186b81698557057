package io.walrus.node.adapter.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** When a connection that moves no bytes counts as stalled. */
final class ClientProgressTest {

    @Test
    void connectionStallsAfterASecond() {
        assertThat(verdictsAt(250, 500, 750, 1_001)).containsExactly(false, false, false, true);
    }

    @Test
    void busyEventLoopPostponesTheVerdictButDoesNotPreventIt() {
        assertThat(verdictsAt(3_000, 6_000, 9_000, 12_000))
                .containsExactly(false, false, false, true);
    }

    private static List<Boolean> verdictsAt(long... millis) {
        var progress = new ClientProgress(0);
        return LongStream.of(millis)
                .mapToObj(now -> progress.hasStalled(0, true, now * 1_000_000))
                .toList();
    }
}
