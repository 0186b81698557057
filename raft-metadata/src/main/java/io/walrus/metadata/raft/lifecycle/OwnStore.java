package io.walrus.metadata.raft.lifecycle;

import io.walrus.metadata.BootHistory;
import io.walrus.metadata.raft.CopiedDirectoryException;
import io.walrus.metadata.raft.MetadataStartException;
import io.walrus.metadata.raft.OutdatedDirectoryException;
import io.walrus.metadata.raft.RaftMetadataOptions;
import io.walrus.metadata.raft.storage.MemberDirectory;
import io.walrus.metadata.raft.storage.StoreFiles;
import io.walrus.metadata.raft.storage.StoreIdentity;
import io.walrus.metadata.raft.transport.Hello;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The boots of this member's store, and what becomes of its directory when another member
 * recognises it as an old copy. Called by one thread at a time, except {@link #origin}. Blocking.
 */
final class OwnStore {
    private static final System.Logger LOG = System.getLogger(OwnStore.class.getName());

    private final MemberDirectory directory;
    private volatile BootHistory boots = BootHistory.NONE;
    private volatile Optional<Hello.Origin> origin = Optional.empty();

    OwnStore(MemberDirectory directory) {
        this.directory = directory;
    }

    /** Has a directory that gave up its store join the cluster and the members that it knew. */
    static void resumeRejoin(MemberDirectory directory, RaftMetadataOptions options) {
        Optional<StoreFiles.Rejoin> rejoin = directory.files().rejoin();
        if (rejoin.isPresent()) {
            Set<String> addresses = new LinkedHashSet<>(options.join());
            addresses.addAll(rejoin.get().members());
            options.join(List.copyOf(addresses));
            if (options.expectedCluster().isEmpty()) {
                options.expectedCluster(rejoin.get().clusterId());
            }
        }
    }

    /** Returns the identity with its next boot, which is durable by then. */
    StoreIdentity boot(StoreIdentity before) {
        boots = directory.files().boots(before).booted(new SecureRandom());
        // A directory without an identity must stay empty, and a first boot needs no history.
        if (before.boots() > 0) {
            directory.files().save(boots);
        }
        StoreIdentity booted = before.inBoot(boots.current());
        directory.save(booted);
        return booted;
    }

    /** The Raft log is loaded. From now on this member's hellos describe its directory. */
    void loaded(long lastLogIndex, boolean isUnsure) {
        origin = Optional.of(new Hello.Origin(boots, lastLogIndex, isUnsure));
    }

    /** Returns what the directory held when this boot began; empty until it is loaded. */
    Optional<Hello.Origin> origin() {
        return origin;
    }

    /** The cluster has registered this boot, and the identity says that the store is a member. */
    void registered() {
        directory.files().deleteRejoin();
        if (!boots.registered().equals(boots)) {
            try {
                directory.files().save(boots.registered());
            } catch (MetadataStartException e) {
                LOG.log(
                        System.Logger.Level.WARNING,
                        "Cannot shorten the boot history, will retry at the next start: {0}",
                        e.getMessage());
            }
        }
    }

    /**
     * Returns why this member must stop. At the address of the store's latest run, the directory
     * has replaced the original, and it joins as a new store at its next start. At another address
     * the original may still exist, so the directory is left as it is.
     *
     * @param others the addresses of the members that this one knows
     */
    RuntimeException giveUp(
            Hello.Self self, Hello witness, Hello.Outdated finding, Collection<String> others) {
        if (!finding.address().equals(self.address())) {
            return new CopiedDirectoryException(
                    ("node %d has run at %s since this directory was copied. This"
                                    + " directory is an old copy, so this node is stopping. If the"
                                    + " original is lost, move %s away and start with --join %s to join"
                                    + " with a new store id")
                            .formatted(
                                    self.nodeId(),
                                    finding.address(),
                                    directory.path(),
                                    witness.address()));
        }
        Set<String> members = new LinkedHashSet<>(others);
        members.add(witness.address());
        StoreFiles.Rejoin rejoin = new StoreFiles.Rejoin(self.clusterId(), List.copyOf(members));
        Path setAside = directory.replaceLater(fresh -> new StoreFiles(fresh).save(rejoin));
        String evidence =
                finding.logIndex() == 0
                        ? "knows a later start of this store"
                        : "had Raft entry %d confirmed by this store, which the directory lacks"
                                .formatted(finding.logIndex());
        return new OutdatedDirectoryException(
                ("node %d was started on an old copy of its data directory: node %d %s. The node"
                                + " rejoins with a new store id and catches up. It keeps its entries,"
                                + " and moves the old metadata to %s")
                        .formatted(self.nodeId(), witness.nodeId(), evidence, setAside));
    }
}
