package io.walrus.metadata.raft.transport;

import com.alipay.sofa.jraft.option.NodeOptions;

/**
 * The library's node options with the port they belong to: how the library's own clients find the
 * port of their member.
 */
public final class PortNodeOptions extends NodeOptions {
    private final MemberPort port;

    private final CommitNotices notices;

    public PortNodeOptions(MemberPort port, CommitNotices notices) {
        this.notices = notices;
        this.port = port;
    }

    MemberPort port() {
        return port;
    }

    CommitNotices notices() {
        return notices;
    }

    @Override
    public NodeOptions copy() {
        throw new UnsupportedOperationException("a member's options cannot be copied");
    }
}
