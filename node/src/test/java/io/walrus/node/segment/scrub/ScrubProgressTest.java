package io.walrus.node.segment.scrub;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.segment.tiering.ObjectPass;
import io.walrus.node.storage.Golden;
import io.walrus.node.storage.ScrubStore.Rest;
import io.walrus.node.task.ClusterClock;
import io.walrus.node.task.ManualScheduler;
import io.walrus.report.ScrubReport;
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
        var progress = new ScrubProgress(pass, -3_000, pass, -4_000, Optional.empty());
        var golden = new String(Golden.lines("scrub-1.hex").get(0), UTF_8);

        assertThat(ScrubProgress.decode(golden, clock)).isEqualTo(progress);
        assertThat(progress.encode(clock)).isEqualTo(golden);
    }

    @Test
    void savedScrubOfObjectsMatchesTheGoldenFile() throws IOException {
        var clock = new ClusterClock(new ManualScheduler());
        var pass =
                new ObjectPass(
                        17,
                        new ObjectPass.Place("orders", 3, 9),
                        new ObjectPass.Sample(5, 6, 7),
                        new ScrubReport.Store(
                                true, 4, 3, 4096, 2, "key", 1, Optional.of("denied")));
        ScrubProgress progress = ScrubProgress.NONE.withObjects(Optional.of(pass));
        var golden = new String(Golden.lines("scrub-objects-1.hex").get(0), UTF_8);

        assertThat(ScrubProgress.decode(golden, clock)).isEqualTo(progress);
        assertThat(progress.encode(clock)).isEqualTo(golden);
    }
}
