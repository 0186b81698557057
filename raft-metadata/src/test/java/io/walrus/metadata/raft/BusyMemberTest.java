package io.walrus.metadata.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.concurrent.EventExecutor;
import io.vertx.core.internal.VertxInternal;
import io.walrus.metadata.MetadataCommand.CreateTopic;
import io.walrus.metadata.MetadataCommand.Placement;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member that is busy or was paused does not cost live nodes their leases. */
@Tag("slow")
final class BusyMemberTest {
    @TempDir Path directory;

    @Test
    void leasesAreRenewedWhileAllEventLoopsOfTheApplicationAreBlocked() {
        var released = new CompletableFuture<Boolean>();
        try (Members members = Members.of(2, directory)) {
            RaftMetadata follower = members.follower();
            try {
                for (EventExecutor loop : ((VertxInternal) members.vertx).nettyEventLoopGroup()) {
                    loop.execute(() -> released.join());
                }
                long leaseEnd = System.nanoTime() + leaseNanos();

                Members.eventually(() -> follower.leaseDeadlineNanos() - leaseEnd > 0);
            } finally {
                released.complete(true);
            }
        }
    }

    @Test
    void leaderThatWasPausedTakesNoSegmentFromLiveNodes() {
        var pausedNanos = new AtomicLong();
        try (var members = new Members(directory)) {
            // After a pause, node 2 renews its lease long before the others do.
            int[] heartbeatMillis = {300, 20, 330};
            for (int id = 1; id <= 3; id++) {
                members.start(
                        members.options(id)
                                .heartbeatMillis(heartbeatMillis[id - 1])
                                .nanoClock(() -> System.nanoTime() + pausedNanos.get()));
            }
            for (int id = 1; id <= 3; id++) {
                Members.await(
                        members.leader().propose(new CreateTopic("t" + id, Placement.single(id))));
            }
            var before = members.leader().view().topics();

            for (int pause = 0; pause < 8; pause++) {
                long resumed = System.nanoTime() + pausedNanos.addAndGet(2 * leaseNanos());
                Members.eventually(
                        () ->
                                members.all().stream()
                                        .allMatch(
                                                member ->
                                                        member.leaseDeadlineNanos() - resumed > 0));
            }

            assertThat(members.leader().view().topics()).isEqualTo(before);
        }
    }

    private static long leaseNanos() {
        return TimeUnit.MILLISECONDS.toNanos(new RaftMetadataOptions().leaseMillis());
    }
}
