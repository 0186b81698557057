package io.walrus.metadata.raft.replication;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.util.ByteBufferCollector;
import java.lang.invoke.MethodHandles;
import org.junit.jupiter.api.Test;

final class SendBuffersTest {
    @Test
    void raftKeepsNoBufferAfterSendingIt() throws IllegalAccessException {
        MethodHandles.lookup().ensureInitialized(RaftNode.class);
        ByteBufferCollector sent = ByteBufferCollector.allocateByRecyclers(1 << 20);

        assertThat(sent.recycle()).isFalse();
        assertThat(ByteBufferCollector.allocateByRecyclers(16).capacity()).isEqualTo(16);
    }
}
