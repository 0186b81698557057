package io.walrus.metadata.raft.replication;

import com.alipay.sofa.jraft.util.SPI;
import com.alipay.sofa.jraft.util.timer.DefaultRaftTimerFactory;
import com.alipay.sofa.jraft.util.timer.DefaultTimer;
import com.alipay.sofa.jraft.util.timer.Timer;

/**
 * Gives Walrus members timers that sleep until they are due. JRaft's default is a timer wheel for
 * each kind of timeout, whose thread wakes up every millisecond.
 *
 * <p>JRaft uses one factory for the whole JVM, so the application's own Raft nodes get the default
 * timers from this one. An application's own factory replaces it if it has a priority above 1,
 * which costs the members only CPU time. This class is public only for JRaft's service loader.
 */
@SPI(name = "walrus", priority = 1)
public final class SleepingTimers extends DefaultRaftTimerFactory {

    public SleepingTimers() {}

    /** The name of a timer includes that of its Raft group. */
    @Override
    public Timer createTimer(String name) {
        return name.contains("<" + RaftNode.GROUP_PREFIX)
                ? new DefaultTimer(1, name)
                : super.createTimer(name);
    }
}
