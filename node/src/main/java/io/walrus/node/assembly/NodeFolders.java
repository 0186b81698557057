package io.walrus.node.assembly;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.walrus.internal.NativeLibraries;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.metadata.raft.RaftMetadata;
import io.walrus.node.NodeOptions;
import io.walrus.node.storage.directory.DataDirectory;
import io.walrus.node.storage.directory.StoreStamp;
import java.nio.file.Path;

/** The steps of a node's start that concern its {@link DataDirectory}, run on worker threads. */
final class NodeFolders {
    private final Vertx vertx;
    private final NodeOptions options;
    private final DataDirectory directory;
    private volatile String expectedCluster = "";

    NodeFolders(Vertx vertx, NodeOptions options) {
        this.vertx = vertx;
        this.options = options;
        this.directory = new DataDirectory(options.directory());
    }

    Path metadata() {
        return directory.metadata();
    }

    /** Runs before anything loads a codec. */
    Future<?> prepareLibraries() {
        return vertx.executeBlocking(
                () -> {
                    StartProblems.checkDataDirText(options);
                    NativeLibraries.fallBackTo(options.directory());
                    return true;
                });
    }

    /** Opening the log changes it, so a later format or a wrong folder is refused before that. */
    Future<?> check() {
        return vertx.executeBlocking(
                () -> {
                    RaftMetadata.checkFormats(metadata());
                    return directory.check(options.nodeId(), !options.join().isEmpty());
                });
    }

    /** Runs when the log is open, and before the metadata starts. */
    Future<?> adopt() {
        return vertx.executeBlocking(
                () -> {
                    boolean joins = !options.join().isEmpty();
                    expectedCluster = directory.adopt(options.nodeId(), joins).orElse("");
                    return expectedCluster;
                });
    }

    /** Returns the cluster whose entries a new store holds, or an empty string. */
    String expectedCluster() {
        return expectedCluster;
    }

    /** Runs when the node is a member, and before it writes to its log. */
    Future<?> stamp(RaftMetadata member) {
        LeaseHolder self = member.holder();
        StoreStamp stamp =
                new StoreStamp(
                        member.view().clusterId(), self.nodeId(), self.storeId(), self.boot());
        return vertx.executeBlocking(
                () -> {
                    directory.stamp(stamp);
                    return stamp;
                });
    }
}
