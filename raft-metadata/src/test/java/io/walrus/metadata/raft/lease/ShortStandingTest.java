package io.walrus.metadata.raft.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.codec.MetadataCodec;
import io.walrus.metadata.raft.transport.PortMessages.GroupStatus;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Replies to heartbeats stay small in a large cluster, and the holder still learns everything. */
final class ShortStandingTest {

    private static final long VERSION = 7;

    private GroupStatus known = GroupStatus.UNKNOWN;
    private long turn;

    @ParameterizedTest
    @ValueSource(ints = {9, 30, 250})
    void unchangedMembersAreNotSentAgainButEveryIndexIs(int nodes) {
        assertThat(heartbeat(cluster(nodes, nodes, 1))).isEqualTo(cluster(nodes, nodes, 1));

        GroupStatus advanced = cluster(nodes, nodes, 2);
        for (int beat = 0; beat < (nodes + 7) / 8; beat++) {
            assertThat(new MetadataCodec().encode("alive", heartbeat(advanced)))
                    .hasSizeLessThan(200);
        }
        assertThat(known).isEqualTo(advanced);
    }

    @Test
    void changeOfTheLiveNodesOrTheMembersArrivesWithTheNextReply() {
        heartbeat(cluster(30, 30, 1));
        for (GroupStatus changed :
                List.of(
                        cluster(30, 29, 1),
                        cluster(29, 29, 1),
                        GroupStatus.UNKNOWN,
                        cluster(29, 29, 1))) {
            heartbeat(changed);
            assertThat(known).isEqualTo(changed);
        }
    }

    @Test
    void smallClusterAndEarlierReleaseGetFullReplies() {
        assertThat(ShortStanding.claim(cluster(8, 8, 1), VERSION)).isEqualTo(VERSION);
        assertThat(ShortStanding.shorten(cluster(30, 30, 1), VERSION, 0))
                .isEqualTo(cluster(30, 30, 1));
    }

    private GroupStatus heartbeat(GroupStatus atLeader) {
        GroupStatus sent =
                ShortStanding.shorten(atLeader, ShortStanding.claim(known, VERSION), turn++);
        known = ShortStanding.merge(known, sent);
        return sent;
    }

    private static GroupStatus cluster(int nodes, int live, long index) {
        List<String> names = IntStream.rangeClosed(1, nodes).mapToObj(id -> "node" + id).toList();
        var indexes = new TreeMap<Integer, Long>();
        IntStream.rangeClosed(1, nodes).forEach(id -> indexes.put(id, index));
        return new GroupStatus(
                1,
                names.subList(0, 5),
                names.subList(5, nodes),
                IntStream.rangeClosed(1, live).boxed().toList(),
                indexes);
    }
}
