package io.walrus.metadata.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.MetadataCommand.CreateTopic;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.SegmentMetadata;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a metadata leader takes from its dead predecessor, on a clock that can be stopped. */
@Tag("slow")
final class NewLeaderTest {
    @TempDir Path directory;
    private Members members;
    private volatile OptionalLong stoppedNanos = OptionalLong.empty();

    @BeforeEach
    void open() {
        members = new Members(directory);
        for (int id = 1; id <= 3; id++) {
            members.start(members.options(id).nanoClock(this::now));
        }
    }

    @AfterEach
    void close() {
        members.close();
    }

    private long now() {
        return stoppedNanos.orElseGet(System::nanoTime);
    }

    /**
     * The clock stops one lease after the leader did, and before or soon after the election: a
     * lease that was counted from the election would never end.
     */
    @Test
    void leasesOfAnEarlierLeaderAreNotCountedFromTheElection() {
        int lost = Members.idOf(members.leader());
        Members.await(members.leader().propose(new CreateTopic("logs", Placement.single(lost))));
        members.stop(lost);
        long leaseMillis = new RaftMetadataOptions().leaseMillis();
        stoppedNanos =
                OptionalLong.of(System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(leaseMillis));

        Members.eventually(() -> leaderOfLogs().filter(leader -> leader != lost).isPresent());
        assertThat(leaderOfLogs()).isNotEqualTo(Optional.of(lost));
    }

    private Optional<Integer> leaderOfLogs() {
        return members.leader()
                .view()
                .topic("logs")
                .flatMap(topic -> topic.openSegment())
                .map(SegmentMetadata::leaderNode);
    }
}
