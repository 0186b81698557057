package io.walrus.metadata.raft;

import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.entity.codec.LogEntryCodecFactory;
import com.alipay.sofa.jraft.entity.codec.LogEntryDecoder;
import com.alipay.sofa.jraft.entity.codec.LogEntryEncoder;
import com.alipay.sofa.jraft.entity.codec.v2.LogEntryV2CodecFactory;
import io.walrus.metadata.raft.storage.FileLogStorage;
import io.walrus.metadata.raft.storage.FileVoteStorage;
import io.walrus.metadata.raft.storage.LocalDisk;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Path;

/** Delays a member's writes. It uses reflection because no option replaces a member's disk. */
final class SlowDisk extends LocalDisk implements LogEntryCodecFactory {
    private final long millis;

    private SlowDisk(long millis) {
        this.millis = millis;
    }

    static void delayVotes(RaftMetadata member, long millis) throws ReflectiveOperationException {
        NodeImpl node = nodeOf(member);
        var votes =
                node.getOptions()
                        .getServiceFactory()
                        .createRaftMetaStorage("", node.getRaftOptions());
        field(FileVoteStorage.class, "disk").set(votes, new SlowDisk(millis));
    }

    static void delayEntries(RaftMetadata member, long millis) throws ReflectiveOperationException {
        NodeImpl node = nodeOf(member);
        var log = node.getOptions().getServiceFactory().createLogStorage("", node.getRaftOptions());
        field(FileLogStorage.class, "codec").set(log, new SlowDisk(millis));
    }

    static NodeImpl nodeOf(RaftMetadata member) {
        String name = member.view().node(Members.idOf(member)).orElseThrow().raftName();
        return NodeManager.getInstance()
                .getNodesByGroupId("walrus-" + member.view().clusterId())
                .stream()
                .map(NodeImpl.class::cast)
                .filter(node -> node.getServerId().toString().equals(name))
                .findAny()
                .orElseThrow();
    }

    static Field field(Class<?> type, String name) throws NoSuchFieldException {
        Field field = type.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    @Override
    public void replace(Path file, byte[] content) throws IOException {
        pause();
        super.replace(file, content);
    }

    @Override
    public void overwrite(Path file, byte[] content) throws IOException {
        pause();
        super.overwrite(file, content);
    }

    @Override
    public LogEntryEncoder encoder() {
        pause();
        return LogEntryV2CodecFactory.getInstance().encoder();
    }

    @Override
    public LogEntryDecoder decoder() {
        return LogEntryV2CodecFactory.getInstance().decoder();
    }

    private void pause() {
        try {
            Thread.sleep(millis);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }
}
