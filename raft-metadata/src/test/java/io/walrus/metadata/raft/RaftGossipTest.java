package io.walrus.metadata.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.raft.lifecycle.RaftGossip;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Messages between two members on their real Raft ports. */
@Tag("slow")
final class RaftGossipTest {

    @Test
    void memberAnswersOnceItHasAHandler(@TempDir Path directory) {
        try (Members members = Members.of(2, directory)) {
            var leader = new RaftGossip(members.leader());
            var follower = new RaftGossip(members.follower());
            NodeMetadata target =
                    members.leader().view().node(Members.idOf(members.follower())).orElseThrow();
            assertThat(leader.exchange(target, new byte[0]))
                    .failsWithin(Duration.ofSeconds(30))
                    .withThrowableThat()
                    .withMessageContaining("no handler");

            follower.answerWith(message -> new byte[] {(byte) message.length});

            assertThat(Members.await(leader.exchange(target, new byte[3]))).containsExactly(3);
            assertThat(Members.await(leader.exchange(target, new byte[0]))).containsExactly(0);
            Members.eventually(() -> leader.isMetadataLeader() != follower.isMetadataLeader());
        }
    }
}
