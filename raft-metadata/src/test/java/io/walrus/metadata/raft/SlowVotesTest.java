package io.walrus.metadata.raft;

import static io.walrus.metadata.raft.SlowDisk.field;
import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.core.State;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteResponse;
import com.alipay.sofa.jraft.storage.RaftMetaStorage;
import com.alipay.sofa.jraft.util.RepeatedTimer;
import com.alipay.sofa.jraft.util.Utils;
import io.walrus.metadata.raft.transport.PortRpcClient;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class SlowVotesTest {
    /** Longer than the election timeout and its random delay together. */
    private static final long WRITE_MILLIS = 800;

    /** One term is usually enough, but votes can be split. */
    private static final int TERMS_MAX = 4;

    @Test
    void electionFinishesAlthoughEachVoteOutlastsTheTimeout(@TempDir Path dir) throws Exception {
        try (Members members = Members.of(3, dir)) {
            Members.eventually(
                    () ->
                            members.all().stream()
                                    .allMatch(one -> one.status().voters().size() == 3));
            int lost = Members.idOf(members.leader());
            List<Node> nodes =
                    NodeManager.getInstance()
                            .getNodesByGroupId("walrus-" + members.leader().view().clusterId());
            assertThat(nodes).hasSize(3);
            for (RaftMetadata member : members.all()) {
                SlowDisk.delayVotes(member, WRITE_MILLIS);
            }

            long lastTerm = members.leader().status().term() + TERMS_MAX;

            members.stop(lost);

            Members.eventually(
                    () ->
                            nodes.stream()
                                    .anyMatch(
                                            node ->
                                                    node.isLeader()
                                                            || votesOf(node).getTerm() > lastTerm));
            assertThat(nodes).allMatch(node -> votesOf(node).getTerm() <= lastTerm);

            long startMillis = Utils.monotonicMs();
            members.stop(Members.idOf(members.leader()));
            Node last =
                    nodes.stream()
                            .filter(node -> node.getNodeState().isActive())
                            .findAny()
                            .orElseThrow();
            assertCandidateWaitsUntilOpposed((NodeImpl) last, startMillis);
        }
    }

    /**
     * Answers in the name of a stopped voter, and reads JRaft's timers instead of awaiting them.
     */
    private static void assertCandidateWaitsUntilOpposed(NodeImpl node, long startMillis)
            throws ReflectiveOperationException {
        PeerId voter =
                node.getCurrentConf().listPeers().stream()
                        .filter(peer -> !peer.equals(node.getServerId()))
                        .findAny()
                        .orElseThrow();
        var timer = (RepeatedTimer) field(NodeImpl.class, "voteTimer").get(node);
        Members.eventually(
                () -> {
                    node.handlePreVoteResponse(voter, votesOf(node).getTerm(), response(true));
                    return node.getNodeState() == State.STATE_CANDIDATE;
                });
        assertThat(timer.getTimeoutMs()).isEqualTo(PortRpcClient.SYNCED_REPLY_MILLIS);
        // The election timeout counts from the end of the write, plus the time of another one.
        Field countsFrom = field(NodeImpl.class, "lastLeaderTimestamp");
        Members.eventually(() -> countsFrom.getLong(node) >= startMillis + 2 * WRITE_MILLIS);

        node.handleRequestVoteResponse(voter, votesOf(node).getTerm(), response(false));
        assertThat(timer.getTimeoutMs()).isLessThan(PortRpcClient.SYNCED_REPLY_MILLIS);
    }

    private static RequestVoteResponse response(boolean isGranted) {
        return RequestVoteResponse.newBuilder().setTerm(0).setGranted(isGranted).build();
    }

    private static RaftMetaStorage votesOf(Node node) {
        return node.getOptions()
                .getServiceFactory()
                .createRaftMetaStorage("", node.getRaftOptions());
    }
}
