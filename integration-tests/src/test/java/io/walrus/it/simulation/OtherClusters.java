package io.walrus.it.simulation;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.backup.BackupCommands;
import io.walrus.it.history.Exemption;
import io.walrus.it.simulation.Features.Feature;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.TopicMetadata;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordCommand;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Starts other clusters from a run's disks, once the faults are over. */
final class OtherClusters {
    private static final int STEP_MILLIS_MAX = 60_000;

    /** A stopped cluster, and the values that were committed when its disks were copied. */
    private record Snapshot(Cluster disks, List<String> promised) {}

    final Set<Feature> happened = EnumSet.noneOf(Feature.class);
    private final Clients clients;
    private final Cluster cluster;
    private final Timeline time;
    private final SharedTopic shared;
    private Optional<Snapshot> snapshot = Optional.empty();

    OtherClusters(Clients clients, SharedTopic shared) {
        this.clients = clients;
        this.cluster = clients.cluster;
        this.time = clients.time;
        this.shared = shared;
    }

    /**
     * Waits while a segment is sealing, because a copy could then arrive at other topic offsets.
     */
    void copyDisks() {
        if (Exemption.COPIED_DISKS.appliesIf(
                SharedTopic.partitionsOf(cluster, SharedTopic.TOPIC).stream()
                        .anyMatch(topic -> topic.lastSegment().baseOffset().isEmpty()))) {
            time.afterMillis(100, this::copyDisks);
            return;
        }
        time.note("all disks are copied");
        snapshot = Optional.of(new Snapshot(cluster.copy(), shared.checker.committed()));
    }

    /**
     * A copy runs beside the original, and trims and deletes its topics. The original must lose
     * nothing.
     */
    void checkClone() {
        TieringChecks checks = cluster.tiering.orElseThrow();
        Cluster old = snapshot.orElseThrow().disks();
        boolean hasObjects = !old.tiering.orElseThrow().referenced().isEmpty();
        Clients staging = start((hasObjects && time.chance(0.5) ? old : cluster).copy());
        for (TopicMetadata topic : SharedTopic.partitionsOf(staging.cluster, SharedTopic.TOPIC)) {
            staging.insist(
                    new RecordCommand.Trim(
                            topic.name(), topic.lastSegment().baseOffset().orElse(0)));
        }
        checks.skipToDeletion();
        staging.cluster.machines.forEach(Machine::kill);
        checks.leaveObjectsOf(staging.cluster.tiering.orElseThrow());
        List<String> lost =
                checks.referenced().stream()
                        .filter(key -> checks.store.stored(key).isEmpty())
                        .toList();
        if (!lost.isEmpty()) {
            throw new AssertionError("a copy of the cluster has deleted " + lost);
        }
        clients.insist(new Command.ClaimStore(true));
        checks.skipProbes(1);
        shared.check();
        NodeHealthCheck.awaitHealthy(cluster);
        happened.add(Feature.SECOND_CLUSTER);
    }

    /** The original is lost, and the copy must continue from its own time. This ends the run. */
    void checkOlderCopy() {
        cluster.machines.forEach(Machine::kill);
        Snapshot older = snapshot.orElseThrow();
        older.disks()
                .tiering
                .ifPresent(checks -> checks.referenced().forEach(checks.store::putBackIfReplaced));
        Clients users = start(older.disks());
        shared.checkFork("the older copy", users, older.promised());
        users.insist(new Command.Append(SharedTopic.TOPIC + "@0", Buffer.buffer("new")));
        if (users.cluster.consensus.state().tiering().isPresent()) {
            users.cluster.levels.upgrade(FeatureLevel.NEWEST);
            users.insist(new Command.ClaimStore(true));
        }
        new Convergence(users.cluster).await();
        NodeHealthCheck.awaitHealthy(users.cluster);
        happened.add(Feature.OLDER_COPIES);
    }

    /** Deletes the other tiered topics, whose objects the original may have deleted since. */
    private Clients start(Cluster copy) {
        time.note("a cluster starts from a copy of the disks");
        var users = new Clients(copy);
        copy.machines.forEach(Machine::start);
        time.runUntil(() -> copy.serving().size() == copy.machines.size(), STEP_MILLIS_MAX);
        if (!copy.consensus.state().access().quotas().isEmpty()) {
            new DefaultQuota(users).relax();
        }
        if (copy.consensus.state().restore().isPresent()) {
            users.await(BlockingClient.start(users, BackupCommands::abortRestore));
        }
        for (TopicMetadata topic : copy.consensus.state().topics().values()) {
            if (topic.isTiered()
                    && topic.partition() == 0
                    && !topic.name().equals(SharedTopic.TOPIC)) {
                users.insist(new Command.Delete(topic.name()));
            }
        }
        new Convergence(copy).await();
        return users;
    }
}
