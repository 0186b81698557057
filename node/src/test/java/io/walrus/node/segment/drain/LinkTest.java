package io.walrus.node.segment.drain;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.NodeMetadata;
import io.walrus.node.segment.drain.Delays.Grade;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Which delays point to a single link, and not to the node's load. */
final class LinkTest {

    private static final long NOW_MILLIS = 10_000;

    private final Link first = new Link(new NodeMetadata(1, "h:1", "h", 1, "store-1", 1));
    private final Link second = new Link(new NodeMetadata(2, "h:2", "h", 2, "store-2", 1));
    private Grade pauses = Grade.GOOD;

    @Test
    void slowRaftPortOfOnePeerIsOneBadLink() {
        slowDown(first.raft);

        assertThat(isOnlyOneBad()).isTrue();
    }

    @Test
    void loadMayDelayTheRaftPortOfOnePeerIfItMakesThisNodePause() {
        slowDown(first.raft);
        pauses = Grade.SLOW;

        assertThat(isOnlyOneBad()).isFalse();
    }

    @Test
    void loadMayDelayTheClientPortOfOnePeer() {
        slowDown(first.client);

        assertThat(isOnlyOneBad()).isFalse();
    }

    @Test
    void loadMayBeTheCauseOnceASecondLinkIsStrained() {
        slowDown(first.raft);
        slowDown(second.client);

        assertThat(isOnlyOneBad()).isFalse();
    }

    private boolean isOnlyOneBad() {
        return Link.isOnlyOneBad(List.of(first, second), pauses, NOW_MILLIS);
    }

    private static void slowDown(Probe probe) {
        for (long sent = 0; sent < NOW_MILLIS; sent += 500) {
            probe.begin(sent);
            probe.ended(true, sent + (sent == 0 ? 1 : 300));
        }
    }
}
