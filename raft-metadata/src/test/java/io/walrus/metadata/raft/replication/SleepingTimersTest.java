package io.walrus.metadata.raft.replication;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.JRaftUtils;
import com.alipay.sofa.jraft.entity.NodeId;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.util.timer.DefaultTimer;
import com.alipay.sofa.jraft.util.timer.HashedWheelTimer;
import com.alipay.sofa.jraft.util.timer.Timer;
import org.junit.jupiter.api.Test;

final class SleepingTimersTest {

    @Test
    void onlyMembersGetSleepingTimers() {
        assertThat(timerOf(RaftNode.GROUP_PREFIX + "cluster")).isInstanceOf(DefaultTimer.class);
        assertThat(timerOf("application")).isInstanceOf(HashedWheelTimer.class);
    }

    private static Timer timerOf(String group) {
        String name = "JRaft-ElectionTimer-" + new NodeId(group, new PeerId("127.0.0.1", 1));
        Timer timer = JRaftUtils.raftTimerFactory().getElectionTimer(false, name);
        timer.stop();
        return timer;
    }
}
