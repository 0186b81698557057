package io.walrus.it.simulation;

import io.vertx.core.Future;
import io.walrus.cli.backup.BackupCommands;
import io.walrus.cli.output.CliFailure;
import io.walrus.metadata.CatalogCheckpoint;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.Tiering;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.command.store.AttachPlan;
import io.walrus.node.command.store.StoreContents.History;
import io.walrus.node.storage.remote.PartitionCatalog;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * An operator who lists the object store during the faults, and attaches what it has: to the
 * cluster itself, and to a second one if the run has that. {@link TieringChecks} watches that the
 * cluster deletes nothing that it has attached.
 */
final class Attachments {
    private static final String PREFIX = "attached-";
    private static final int ATTACHES_MAX = 2;
    private static final int STEP_MILLIS_MAX = 60_000;

    /** A command that was started. It may have taken effect even if it has failed. */
    private record Attempt(Clients target, AttachPlan plan) {
        boolean hasAttached() {
            return target.idOf(plan.topics().firstKey()).isPresent();
        }
    }

    /** What the run has reached, so that a test can tell that the checks had something to do. */
    final Set<String> events = new TreeSet<>();

    private final Clients clients;
    private final Timeline time;
    private final TieringChecks checks;
    private final StoredCatalogs catalogs;
    private final SharedTopic shared;
    private final Optional<Clients> second;
    private final List<Attempt> attempts = new ArrayList<>();

    Attachments(Clients clients, SharedTopic shared, boolean hasSecondCluster) {
        this.clients = clients;
        this.time = clients.time;
        this.checks = clients.cluster.tiering.orElseThrow();
        this.catalogs = new StoredCatalogs(checks.store);
        this.shared = shared;
        this.second =
                hasSecondCluster
                        ? Optional.of(new Clients(clients.cluster.startAnother()))
                        : Optional.empty();
    }

    /** Call it when the faults begin. */
    void start() {
        clients.repeat(4_000, () -> listAndAttach(clients));
        second.ifPresent(target -> clients.repeat(4_000, () -> listAndAttach(target)));
    }

    private Future<?> listAndAttach(Clients target) {
        Map<String, History> listed = list();
        checkUploadsAreAttachable(listed);
        Map<String, String> names = choose(listed, target.equals(clients));
        if (names.isEmpty() || attachedTo(target).size() >= ATTACHES_MAX) {
            return Future.succeededFuture();
        }
        if (!target.equals(clients) && time.chance(0.3)) {
            time.afterMillis(time.between(0, 30), () -> restart(target.cluster.anyMachine()));
        }
        String event = target.equals(clients) ? "attach to the owner" : "attach to another cluster";
        time.note(event + ": " + names);
        var attempt = new Attempt(target, catalogs.plan(owner(), names));
        attempts.add(attempt);
        return StoredCatalogs.attach(target, attempt.plan())
                .onSuccess(done -> events.add(event))
                .recover(
                        failure ->
                                failure instanceof CliFailure
                                        ? Future.succeededFuture()
                                        : Future.failedFuture(failure));
    }

    private static void restart(Machine machine) {
        machine.kill();
        machine.start();
    }

    private Map<String, History> list() {
        var topics = new TreeMap<String, History>();
        if (owner().map(RemoteStore::markerOf).flatMap(checks.store::stored).isPresent()) {
            catalogs.contents().clusters().stream()
                    .filter(cluster -> cluster.name().equals(owner().orElseThrow()))
                    .flatMap(cluster -> cluster.topics().stream())
                    .forEach(topic -> topics.put(topic.newest().topic().name(), topic));
        }
        return topics;
    }

    /** The owner also attaches a topic that it may trim or delete, or already has. */
    private Map<String, String> choose(Map<String, History> listed, boolean isOwner) {
        var names = new TreeMap<String, String>();
        String prefix = PREFIX + attempts.size() + "-";
        var whole = new ArrayList<String>();
        listed.forEach(
                (name, history) -> {
                    if (!name.startsWith(PREFIX) && hasWholeHistory(history)) {
                        whole.add(name);
                    }
                });
        if (whole.remove(SharedTopic.TOPIC)) {
            names.put(SharedTopic.TOPIC, prefix + "shared");
        }
        if (isOwner && !whole.isEmpty()) {
            names.put(time.oneOf(whole), prefix + "expiring");
        }
        return names;
    }

    private static boolean hasWholeHistory(History topic) {
        List<PartitionCatalog.Row> rows =
                topic.partitions().values().stream().flatMap(one -> one.rows().stream()).toList();
        return !rows.isEmpty() && rows.stream().noneMatch(PartitionCatalog.Row::isGap);
    }

    private void checkUploadsAreAttachable(Map<String, History> listed) {
        ClusterMetadata state = clients.cluster.consensus.state();
        for (TopicMetadata topic : state.topics().values()) {
            List<PartitionCatalog.Row> rows =
                    Optional.ofNullable(listed.get(topic.topicName()))
                            .map(history -> history.partitions().get(topic.partition()))
                            .map(PartitionCatalog::rows)
                            .orElse(List.of());
            for (SegmentMetadata segment : topic.segments()) {
                if (countsAsUploaded(state, topic, segment) && !covers(rows, topic, segment)) {
                    time.fail(
                            "UploadedIsAttachable: %s of %s counts as uploaded, but the store has %s"
                                    .formatted(segment, topic.name(), rows));
                }
            }
        }
    }

    private static boolean countsAsUploaded(
            ClusterMetadata state, TopicMetadata topic, SegmentMetadata segment) {
        return state.featureLevel() >= FeatureLevel.RESILIENCE
                && segment.isUploaded()
                && !segment.remote().orElseThrow().isAttached()
                && !CatalogCheckpoint.isUnlisted(state, topic, segment);
    }

    /** Folding changes the rows, so this compares offsets. Only damage may leave a gap. */
    private boolean covers(
            List<PartitionCatalog.Row> rows, TopicMetadata topic, SegmentMetadata segment) {
        long next = Math.max(topic.startOffset(), segment.baseOffset().orElseThrow());
        for (PartitionCatalog.Row row : rows) {
            if (row.baseOffset() <= next
                    && (!row.isGap() || checks.hasDamagedObject(topic, segment))) {
                next = Math.max(next, row.endOffset());
            }
        }
        return next >= segment.endOffset().orElseThrow();
    }

    /** Call it after the faults and a {@link SharedTopic#check}. It stops the second cluster. */
    void check() {
        checkAttachedTo(clients);
        if (second.isPresent()) {
            checkAttachedTo(second.get());
            attachEverything(second.get());
            NodeHealthCheck.awaitHealthy(second.get().cluster);
            second.get().cluster.machines.forEach(Machine::kill);
        }
    }

    private void checkAttachedTo(Clients target) {
        if (target.cluster
                .consensus
                .state()
                .restore()
                .filter(pending -> pending.backupId().startsWith("attach/"))
                .isPresent()) {
            target.await(BlockingClient.start(target, BackupCommands::abortRestore));
        }
        new Convergence(target.cluster).await();
        attachedTo(target)
                .forEach(
                        plan ->
                                plan.topics()
                                        .forEach(
                                                (name, history) -> {
                                                    if (isShared(history)) {
                                                        shared.checkAttached(target, name, history);
                                                    }
                                                }));
    }

    /** Once all is offloaded, no committed record may be left out. */
    private void attachEverything(Clients target) {
        for (TopicMetadata topic : SharedTopic.partitionsOf(clients.cluster, SharedTopic.TOPIC)) {
            clients.insist(new Command.Roll(topic.name()));
        }
        if (!time.runUntil(this::isOffloaded, STEP_MILLIS_MAX)) {
            throw new AssertionError(
                    "expected only offloaded segments in "
                            + SharedTopic.partitionsOf(clients.cluster, SharedTopic.TOPIC));
        }
        target.await(
                StoredCatalogs.attach(
                        target,
                        catalogs.plan(owner(), Map.of(SharedTopic.TOPIC, SharedTopic.TOPIC))));
        shared.checkCopy("the attached topic", target, SharedTopic.TOPIC, shared.values());
    }

    private boolean isOffloaded() {
        return SharedTopic.partitionsOf(clients.cluster, SharedTopic.TOPIC).stream()
                .flatMap(topic -> topic.segments().stream())
                .allMatch(segment -> segment.records() == 0 || segment.isOffloaded());
    }

    /** Turns attached objects into garbage, once nothing needs their original topics. */
    void trimOriginals() {
        attachedTo(clients).stream()
                .flatMap(plan -> plan.topics().values().stream())
                .filter(history -> !isShared(history))
                .flatMap(
                        history ->
                                clients
                                        .cluster
                                        .consensus
                                        .state()
                                        .partitionsOf(history.newest().topic().name())
                                        .stream())
                .map(
                        topic ->
                                new RecordCommand.Trim(
                                        topic.name(), topic.lastSegment().baseOffset().orElse(0)))
                .forEach(clients::insist);
    }

    /** Call it when all other garbage is gone. The held objects must then be deleted too. */
    void release() {
        Tiering tiering = clients.cluster.consensus.state().tiering().orElseThrow();
        if (checks.referenced().stream().anyMatch(tiering::has)) {
            events.add("held garbage");
        }
        attachedTo(clients).stream()
                .flatMap(plan -> plan.topics().keySet().stream())
                .forEach(name -> clients.insist(new Command.Delete(name)));
        checks.awaitSettled();
    }

    private List<AttachPlan> attachedTo(Clients target) {
        return attempts.stream()
                .filter(one -> one.target().equals(target) && one.hasAttached())
                .map(Attempt::plan)
                .toList();
    }

    private static boolean isShared(History topic) {
        return topic.newest().topic().name().equals(SharedTopic.TOPIC);
    }

    private Optional<String> owner() {
        return clients.cluster.consensus.state().tiering().map(Tiering::owner);
    }
}
