package io.walrus.node.segment.scrub;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.storage.Golden;
import io.walrus.node.storage.ScrubStore.Rest;
import io.walrus.node.task.ClusterClock;
import io.walrus.node.task.ManualScheduler;
import java.io.IOException;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class ScrubProgressTest {

    @Test
    void savedFormMatchesTheGoldenFile() throws IOException {
        var scheduler = new ManualScheduler();
        scheduler.advance(5_000);
        var clock = new ClusterClock(scheduler);
        var place = new ScrubPass.Place("orders", 3, 9, new Rest("e.orders.5.3", 40, 100));
        var pass = Optional.of(new ScrubPass(17, place, 2, 8, 4096, 1, "segment 2 of orders"));
        var progress = new ScrubProgress(pass, -3_000, pass, -4_000);
        var golden = new String(Golden.lines("scrub-1.hex").get(0), UTF_8);

        assertThat(ScrubProgress.decode(golden, clock)).isEqualTo(progress);
        assertThat(progress.encode(clock)).isEqualTo(golden);
    }
}
