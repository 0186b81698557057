package io.walrus.metadata.raft.transport;

import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotRequest;
import com.alipay.sofa.jraft.util.Endpoint;

/**
 * Lets JRaft download a snapshot from a member whose name is an IPv6 literal.
 *
 * <p>The leader offers a snapshot as {@code remote://[::1]:6000/7}, and JRaft splits that at every
 * colon. The receiver therefore escapes the colons between the brackets before JRaft sees them, and
 * restores them when JRaft calls the address. Nothing changes on the wire or on disk, so the leader
 * may run any release.
 */
final class SnapshotUri {
    /** An IPv6 literal never contains this character. */
    private static final char ESCAPED_COLON = ';';

    private SnapshotUri() {}

    static InstallSnapshotRequest escape(InstallSnapshotRequest request) {
        String uri = request.getUri();
        int start = uri.indexOf('[');
        int end = uri.indexOf(']');
        if (start < 0 || end < start) {
            return request;
        }
        String host = uri.substring(start, end).replace(':', ESCAPED_COLON);
        return request.toBuilder()
                .setUri(uri.substring(0, start) + host + uri.substring(end))
                .build();
    }

    /** Returns the Raft name of the member at an endpoint, which may come from an escaped URI. */
    static String raftName(Endpoint endpoint) {
        String name = endpoint.toString();
        return name.startsWith("[") ? name.replace(ESCAPED_COLON, ':') : name;
    }
}
