package io.walrus.metadata.raft.replication;

import com.alipay.sofa.jraft.conf.ConfigurationEntry;
import com.alipay.sofa.jraft.conf.ConfigurationManager;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.entity.codec.v2.LogEntryV2CodecFactory;
import com.alipay.sofa.jraft.option.LogStorageOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import io.walrus.metadata.raft.MetadataStartException;
import io.walrus.metadata.raft.storage.FileLogStorage;
import io.walrus.metadata.raft.storage.FileSnapshotStorage;
import io.walrus.metadata.raft.storage.MemberDirectory;
import io.walrus.metadata.raft.storage.StoreIdentity;
import java.io.IOException;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Refuses to start an unsure member that may be the only voter merely because it has lost the
 * entries that added the others. JRaft elects an only voter while it starts, before {@link
 * VoteGuard} has a say, and that leader would overwrite the logs of the others.
 */
final class SoleVoterCheck {
    private SoleVoterCheck() {}

    /** The log must not be open. Blocking. */
    static void run(
            StoreIdentity self, KnownMembers known, MemberDirectory directory, FileLogStorage log) {
        String others =
                known.raftNames().stream()
                        .filter(name -> !name.equals(self.raftAddress()))
                        .map(known::describe)
                        .sorted()
                        .collect(Collectors.joining(" and "));
        if (!others.isEmpty() && storedVoters(directory, log).equals(Set.of(self.raftAddress()))) {
            throw new MetadataStartException(
                    ("node %s may have lost the end of its Raft log. The rest names no other voter,"
                                    + " but the node has also known %s. If the cluster has other voters,"
                                    + " move %s away and start the node with --join. Otherwise, run"
                                    + " 'walrus node recover'")
                            .formatted(self.nodeId(), others, directory.path()));
        }
    }

    private static Set<String> storedVoters(MemberDirectory directory, FileLogStorage log) {
        ConfigurationEntry logged = lastConfigurationIn(log);
        var snapshots = new FileSnapshotStorage(directory.snapshots(), new RaftOptions());
        snapshots.init(null);
        try (SnapshotReader reader = snapshots.open()) {
            SnapshotMeta meta = reader == null ? null : reader.load();
            Stream<String> voters =
                    meta == null || meta.getLastIncludedIndex() < logged.getId().getIndex()
                            ? logged.listPeers().stream().map(PeerId::toString)
                            : Stream.concat(
                                    meta.getPeersList().stream(), meta.getOldPeersList().stream());
            return voters.collect(Collectors.toSet());
        } catch (IOException e) {
            throw new MetadataStartException("cannot read the Raft snapshot: " + e.getMessage(), e);
        }
    }

    private static ConfigurationEntry lastConfigurationIn(FileLogStorage log) {
        var configurations = new ConfigurationManager();
        var options = new LogStorageOptions();
        options.setConfigurationManager(configurations);
        options.setLogEntryCodecFactory(LogEntryV2CodecFactory.getInstance());
        if (!log.init(options)) {
            throw new MetadataStartException("cannot open the Raft log");
        }
        log.shutdown();
        // Only a check leaves the log ready to be opened again.
        log.check();
        return configurations.getLastConfiguration();
    }
}
