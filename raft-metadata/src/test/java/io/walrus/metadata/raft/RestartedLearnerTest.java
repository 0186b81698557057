package io.walrus.metadata.raft;

import io.walrus.metadata.raft.replication.RaftNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes that are restarted while they are being let in are full members afterwards. */
@Tag("slow")
final class RestartedLearnerTest {
    @TempDir Path directory;
    private Members members;
    private Network network;

    @BeforeEach
    void open() {
        members = new Members(directory);
        network = new Network(members.vertx);
        for (int id = 1; id <= 3; id++) {
            start(id);
        }
    }

    @AfterEach
    void close() {
        members.close();
    }

    @Test
    void theyElectALeaderWhenTheOldOneIsCutOff() {
        for (int id = 2; id <= 3; id++) {
            RaftNode leader = members.leader().lifecycle.member().raftNode;
            String name = members.get(id).lifecycle.member().raftNode.name();
            Members.await(leader.removeVoter(name));
            Members.await(leader.addLearner(name));
            RaftNode learner = members.get(id).lifecycle.member().raftNode;
            long added = leader.lastLogIndex();
            Members.eventually(() -> learner.lastLogIndex() >= added);
            members.stop(id);
            start(id);
        }
        int lost = Members.idOf(members.leader());
        network.cut(lost);
        Members.eventually(
                () ->
                        members.all().stream()
                                .filter(node -> Members.idOf(node) != lost)
                                .anyMatch(Members::leads));
    }

    private void start(int id) {
        List<String> others = new ArrayList<>();
        for (int other = 1; other <= 3; other++) {
            if (other != id && members.get(other) != null) {
                others.add("127.0.0.1:" + network.portOf(other));
            }
        }
        RaftMetadata node =
                members.launch(
                        members.options(id)
                                .advertisePort(network.portOf(id))
                                .bootstrap(id == 1)
                                .join(others));
        network.connect(id, node.actualPort());
        Members.await(node.ready());
    }
}
