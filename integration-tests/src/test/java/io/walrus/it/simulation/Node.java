package io.walrus.it.simulation;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.ReadRule;
import io.walrus.node.adapter.tcp.SessionlessRequests;
import io.walrus.node.assembly.data.DataPlaneWiring;
import io.walrus.node.observe.status.HealthCheck;
import io.walrus.node.operation.upgrade.Upgrades;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.routing.RoutingOptions;
import io.walrus.node.security.access.Quotas;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.engine.StorageObserver;
import io.walrus.node.storage.write.LeasedWrites;
import io.walrus.node.storage.write.StorageOptions;
import io.walrus.node.storage.write.WriteGate;
import io.walrus.node.task.Maintenance;
import io.walrus.node.task.MemoryPlan;
import io.walrus.node.task.NodeMemory;
import io.walrus.protocol.BatchCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.FrameParser;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import io.walrus.report.ReportJson;
import io.walrus.wal.SimulatedWal;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import io.walrus.wal.WalOptions;
import io.walrus.wal.sim.DiskCall;
import io.walrus.wal.sim.SimulatedDisk;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One run of a node: the production store and data plane, connected as a real node connects them.
 */
final class Node {

    static final int RPC_MILLIS = 5_000;

    private static final long SYNC_NANOS = 200_000;
    private static final Set<Verb> POLICY_VERBS = Set.of(Verb.POLICY, Verb.POLSET, Verb.POLCHECK);

    final NodeMemory memory =
            new NodeMemory(new MemoryPlan(1 << 30, 256 << 20), 1 << 20, System::nanoTime);
    final Quotas quotas;
    final Gossip gossip;

    private final Cluster cluster;
    private final NodeProcess process;
    private final Member member;
    private final WriteGate gate;
    private final SegmentStore store;
    private @Nullable Wal wal;
    private final List<Runnable> resets = new ArrayList<>();
    private final SortedMap<Long, Unanswered> unanswered = new TreeMap<>();
    private final List<Runnable> waitingForDisk = new ArrayList<>();
    private boolean diskHangs;
    private long syncNanos;
    private long diskBytesPerSecond;
    private long syncedBytes;
    private long lastSyncEndNanos;
    private long diskBusyUntilNanos;
    private long logClockAheadNanos;
    private long requests;
    private Set<Verb> unknownToPeers = Set.of();
    private final Map<Verb, Integer> peerRequests = new EnumMap<>(Verb.class);
    private final Map<Verb, Command> lastPeerRequests = new EnumMap<>(Verb.class);
    private final Map<Verb, ErrorCode> peerRefusals = new EnumMap<>(Verb.class);
    private final Map<Verb, List<Runnable>> heldReplies = new EnumMap<>(Verb.class);
    private @Nullable DataPlaneWiring plane;
    private @Nullable NodeHealthCheck health;

    private record Unanswered(Command command, long sinceMillis) {}

    /**
     * Opens the log.
     *
     * @throws WalException if the log refuses to open
     */
    Node(Cluster cluster, Member member, SimulatedDisk disk) {
        this.cluster = cluster;
        this.member = member;
        this.process = member.process;
        this.gossip = new Gossip(cluster, member);
        this.quotas =
                new Quotas(
                        () -> Quotas.policyIn(member.view()),
                        process,
                        nanos -> cluster.throttledNanos += nanos);
        this.gate =
                new LeasedWrites(
                        () -> member.holder, member::view, member::leaseDeadlineNanos, process);
        Setup setup = cluster.setup;
        var options =
                new StorageOptions(
                        Machine.LOG,
                        cluster.machine(process.id).fsync.orElse(setup.fsync()),
                        setup.segmentEntries(),
                        cluster.segmentBytes,
                        // This only lets one node compress several segments at once.
                        process.id == 3 ? 12 : 1,
                        setup.backend(),
                        setup.rewriting().packingOf(process.id));
        this.store =
                new SegmentStore(
                        options,
                        gate,
                        full -> plane().rollOver(full),
                        StorageObserver.NONE,
                        process);
        cluster.tiering.ifPresent(checks -> store.remote().connect(checks.setupOf(member)));
        store.open(
                work -> process.handOff(() -> onDisk(work)),
                log -> open(log, disk),
                HiddenEntries::new);
    }

    private Wal open(WalOptions log, SimulatedDisk disk) {
        wal =
                SimulatedWal.open(
                        scaledDown(log), disk, new EngineTasks(), cluster.time.random().nextLong());
        return wal;
    }

    /** The names of all streams in the log. */
    Set<String> streams() {
        return Objects.requireNonNull(wal).topics();
    }

    /** Syncs and closes the log of a process that has ended; returns whether that succeeded. */
    boolean closeLog() {
        try {
            store.packed().saveIndexes(store.replicas().savings()::counted);
            Objects.requireNonNull(wal).close();
            return true;
        } catch (WalException refused) {
            return false;
        }
    }

    /** While the disk hangs, so do the threads of the log and all storage workers. */
    void setDiskHangs(boolean hangs) {
        diskHangs = hangs;
        if (!hangs) {
            waitingForDisk.forEach(work -> process.handOff(() -> onDisk(work)));
            waitingForDisk.clear();
        }
    }

    /**
     * Makes each sync take this long. A simulated call cannot block, so the log's clock runs ahead
     * instead, and the tasks that the log then schedules are that much later.
     */
    void setSyncMillis(long millis) {
        syncNanos = millis * 1_000_000;
        cluster.machine(id()).disk().onCall((call, path) -> timeSync(call));
    }

    /** Like {@link #setSyncMillis}, for a limited time. A sync that begins in it ends with it. */
    void slowSyncsFor(long lastingMillis, long syncMillis) {
        setSyncMillis(syncMillis);
        for (long left = syncMillis - 50; left >= 0; left -= 50) {
            long millis = left;
            cluster.time.afterMillis(lastingMillis - left, () -> setSyncMillis(millis));
        }
    }

    /** Limits what the disk writes, and what it reads for clients; 0 ends that. */
    void setDiskBytesPerSecond(long bytesPerSecond) {
        diskBytesPerSecond = bytesPerSecond;
        syncedBytes = cluster.machine(id()).disk().bytesWritten();
        cluster.machine(id()).disk().onCall((call, path) -> timeSync(call));
    }

    private void timeSync(DiskCall call) {
        if (call != DiskCall.FORCE && call != DiskCall.SYNC_DIRECTORY) {
            return;
        }
        long now = cluster.time.nanos();
        diskBusyUntilNanos = Math.max(diskBusyUntilNanos, now + syncNanos);
        logClockAheadNanos += syncNanos;
        if (diskBytesPerSecond > 0) {
            long written = cluster.machine(id()).disk().bytesWritten();
            transfer(written - syncedBytes);
            syncedBytes = written;
            // The sync also waits for the reads in front of it.
            logClockAheadNanos += diskBusyUntilNanos - Math.max(now, lastSyncEndNanos);
            lastSyncEndNanos = diskBusyUntilNanos;
        }
    }

    private void transfer(long bytes) {
        long nanos = TimeUnit.SECONDS.toNanos(bytes) / diskBytesPerSecond;
        diskBusyUntilNanos = cluster.time.nanos() + diskBacklogNanos() + nanos;
    }

    /** A limited disk has no cache, so the entries of a reply have to wait for it. */
    private void afterDiskRead(Reply reply, Consumer<Reply> answer) {
        if (diskBytesPerSecond > 0 && reply instanceof Reply.Batch batch) {
            transfer(batch.entries().stream().mapToLong(Buffer::length).sum());
            process.afterNanos(diskBacklogNanos(), () -> answer.accept(reply));
        } else {
            answer.accept(reply);
        }
    }

    private long diskBacklogNanos() {
        return Math.max(0, diskBusyUntilNanos - cluster.time.nanos());
    }

    private void onDisk(Runnable work) {
        if (diskHangs) {
            waitingForDisk.add(work);
        } else {
            work.run();
        }
    }

    /** Smaller files save the time that it takes to fill them with zeros. */
    private WalOptions scaledDown(WalOptions log) {
        return log.fileBytes(64 << 10)
                .observer(cluster.lostWrites.watch(log.observer()))
                .reserve(64 << 10, log.reservedFor())
                .clock(
                        Clock.fixed(
                                Instant.ofEpochMilli(process.currentTimeMillis()), ZoneOffset.UTC));
    }

    private final class EngineTasks implements SimulatedWal.Tasks {
        @Override
        public void schedule(long delayNanos, Runnable work) {
            long nanos = diskBacklogNanos() + delayNanos + cluster.time.jitter(SYNC_NANOS);
            process.afterNanos(nanos, () -> onDisk(work));
        }

        @Override
        public long nanoTime() {
            return process.nanoTime() + logClockAheadNanos;
        }

        /** Two or three small entries are then enough, so a run often uses both ways. */
        @Override
        public int inPlaceSizeDivisor() {
            return cluster.hasCloudDisks ? 1_000 : 1;
        }

        @Override
        public void onSyncInPlace() {
            cluster.syncsInPlace++;
        }
    }

    /** Serves as soon as it has a lease; call it when this run is registered. */
    void start() {
        process.every(
                Consensus.HEARTBEAT_MILLIS,
                () -> {
                    member.sendHeartbeat();
                    if (plane == null && member.live().contains(id())) {
                        startRouting();
                    }
                });
    }

    private void startRouting() {
        store.setAside().sortOut(member::view);
        Machine machine = cluster.machine(id());
        var peers =
                new PeerLinks(
                        new PeerConnections(cluster, process),
                        RPC_MILLIS,
                        FrameParser.FRAME_BYTES_MAX,
                        process);
        var options =
                new RoutingOptions(
                        RPC_MILLIS,
                        Consensus.HEARTBEAT_MILLIS,
                        cluster.setup.monitorMillis(),
                        1_000,
                        ReadRule.AT_MOST_ONCE);
        if (machine.balance().needsOperations()) {
            cluster.levels.expect(FeatureLevel.OPERATIONS);
            Upgrades.requireForPlacement(member, process);
        }
        plane =
                new DataPlaneWiring(
                        member.holder,
                        Upgrades.guard(member),
                        store,
                        peers,
                        gossip,
                        gate,
                        options,
                        member::live,
                        () -> process.nanoTime() - member.leaseDeadlineNanos(),
                        process,
                        memory,
                        machine.balance(),
                        () -> machine.usage(store.stats().bytesOnDisk()),
                        cluster.setup.rewriting().cleaning(),
                        cluster.scrubbing);
        health =
                new NodeHealthCheck(
                        cluster,
                        member,
                        new HealthCheck.Parts(plane.observed(), store, peers, memory));
        plane.membership()
                .drain()
                .handOverMetadataBy(
                        () -> process.handOff(() -> cluster.consensus.handOver(member)));
        Maintenance maintenance = plane.routing().maintenance();
        member.onChange(maintenance::onChange);
        maintenance.start();
        maintenance.startTimers(process, options.leaseSyncMillis(), options.monitorMillis());
        cluster.time.note("node " + id() + " serves as " + member.holder);
    }

    void serve(Command command, boolean isPeer, Consumer<Reply> answer) {
        if (command instanceof Command.Hello) {
            answer.accept(new Reply.Json(hello().encode()));
            return;
        }
        if (command instanceof Command.Metrics) {
            answer.accept(
                    new Reply.Json(
                            ReportJson.write(plane().observed().survey().report()).encode()));
            return;
        }
        if (command instanceof Command.Health) {
            health().answerPeer(answer);
            return;
        }
        if (command instanceof GroupCommand.Move) {
            cluster.levels.expect(FeatureLevel.OPERATIONS);
        }
        accept(command, isPeer, answer).ifPresent(checked -> dispatch(command, isPeer, checked));
    }

    private void dispatch(Command command, boolean isPeer, Consumer<Reply> answer) {
        if (!isPeer && command instanceof BatchCommand.Append append) {
            SessionlessRequests.appendBatch(plane(), member.view(), append, answer);
        } else if (POLICY_VERBS.contains(command.verb())) {
            SessionlessRequests.policy(Upgrades.guard(member), command, answer);
        } else if (cluster.servesWholeTopics
                && !isPeer
                && command.verb().group() != Verb.Group.APPEND) {
            plane().verbs().answer(command, false, () -> true, answer);
        } else {
            SessionlessRequests.dispatch(plane(), command, isPeer, answer);
        }
    }

    /** Serves appends that arrived in one socket read. */
    void serveAppends(List<Command> appends, boolean isPeer, List<Consumer<Reply>> answers) {
        List<Command> accepted = new ArrayList<>();
        List<Consumer<Reply>> checked = new ArrayList<>();
        for (int i = 0; i < appends.size(); i++) {
            Optional<Consumer<Reply>> answer = accept(appends.get(i), isPeer, answers.get(i));
            if (answer.isPresent()) {
                accepted.add(appends.get(i));
                checked.add(answer.get());
            }
        }
        SessionlessRequests.append(plane(), accepted, isPeer, checked);
    }

    /**
     * Returns what checks and passes on the reply, or nothing if the script refuses the request.
     */
    private Optional<Consumer<Reply>> accept(
            Command command, boolean isPeer, Consumer<Reply> answer) {
        Consumer<Reply> watched = isPeer ? answer : health().watch(command, answer);
        if (isPeer) {
            peerRequests.merge(command.verb(), 1, Integer::sum);
            lastPeerRequests.put(command.verb(), command);
            cluster.batches.sentByPeer(command);
            if (unknownToPeers.contains(command.verb())) {
                answer.accept(new Reply.Err(ErrorCode.NO_COMMAND, "no such command"));
                return Optional.empty();
            }
        }
        ErrorCode refusal = isPeer ? peerRefusals.get(command.verb()) : null;
        if (refusal != null) {
            answer.accept(new Reply.Err(refusal, "the script refuses " + command.verb()));
            return Optional.empty();
        }
        long number = requests++;
        unanswered.put(number, new Unanswered(command, cluster.time.millis()));
        return Optional.of(
                reply -> {
                    cluster.time.note(
                            () ->
                                    "node %d answers %s%s: %s"
                                            .formatted(
                                                    id(),
                                                    isPeer ? "a peer's " : "",
                                                    command,
                                                    KafkaMember.hashesIds(command)
                                                            ? "a hash"
                                                            : reply));
                    if (unanswered.remove(number) == null) {
                        cluster.time.fail("node %d answered %s twice".formatted(id(), command));
                    }
                    if (isInternalError(command, reply)) {
                        cluster.time.fail(
                                "node %d answered %s with %s".formatted(id(), command, reply));
                    }
                    List<Runnable> held = isPeer ? heldReplies.get(command.verb()) : null;
                    if (held == null) {
                        afterDiskRead(reply, watched);
                    } else {
                        held.add(() -> watched.accept(reply));
                    }
                });
    }

    /** The keys of HELLO that other nodes check. */
    JsonObject hello() {
        return new JsonObject().put("node", id()).put("store", member.holder.storeId());
    }

    private static boolean isInternalError(Command command, Reply reply) {
        if (command instanceof Command.Bulk && reply instanceof Reply.Entries all) {
            return all.entries().stream()
                    .anyMatch(one -> one.toString().startsWith("ERR INTERNAL"));
        }
        return reply instanceof Reply.Err err && err.code() == ErrorCode.INTERNAL;
    }

    /** Answers the requests of other nodes that have this verb with an error. */
    void refusePeers(Verb verb, ErrorCode code) {
        peerRefusals.put(verb, code);
    }

    /** Delays the replies to other nodes' requests with this verb until the result is run. */
    Runnable holdPeerReplies(Verb verb) {
        List<Runnable> held = new ArrayList<>();
        heldReplies.put(verb, held);
        return () -> {
            heldReplies.remove(verb);
            held.forEach(Runnable::run);
        };
    }

    void servePeers(Verb verb) {
        peerRefusals.remove(verb);
    }

    /** Answers other nodes like a release that does not know these verbs. */
    void refuseFromPeers(Set<Verb> verbs) {
        unknownToPeers = verbs;
    }

    /** How many requests with these verbs other nodes have sent to this run. */
    int peerRequests(Verb... verbs) {
        return Arrays.stream(verbs).mapToInt(verb -> peerRequests.getOrDefault(verb, 0)).sum();
    }

    Command lastPeerRequest(Verb verb) {
        return Objects.requireNonNull(lastPeerRequests.get(verb), "no node has sent this verb");
    }

    /** A request that was received before that time and is still not answered. */
    Optional<Command> unansweredSince(long millis) {
        return unanswered.values().stream()
                .filter(one -> one.sinceMillis() < millis)
                .map(Unanswered::command)
                .findFirst();
    }

    void whenReset(Runnable reset) {
        resets.add(reset);
    }

    /** Tells the other ends that this run's connections are gone. */
    void resetConnections() {
        resets.forEach(Runnable::run);
        resets.clear();
    }

    boolean isServing() {
        return plane != null;
    }

    /** Whether rebalancing is copying segments to this node. */
    boolean isMoving() {
        return plane().observed().rebalancer().report().pendingBytes() > 0
                && !plane().observed().replication().copying().isEmpty();
    }

    int id() {
        return process.id;
    }

    NodeProcess process() {
        return process;
    }

    Member member() {
        return member;
    }

    WriteGate gate() {
        return gate;
    }

    /** Asks for a drain, which leaves the node's open segments where they are. */
    void requestDrain() {
        process.run(() -> plane().membership().drain().request());
    }

    /** Drains the node and hands its partitions over, as an operator does. */
    void drain() {
        process.run(this::drainOnThisThread);
    }

    /** Completes when the partitions have been handed over. */
    CompletionStage<Void> drainOnThisThread() {
        var parts = plane().membership();
        return parts.drain().request().thenCompose(drained -> parts.transfer().begin());
    }

    void undoDrain() {
        process.run(() -> plane().membership().drain().undo());
    }

    SegmentStore store() {
        return store;
    }

    NodeHealthCheck health() {
        return Objects.requireNonNull(health, "the node does not serve yet");
    }

    DataPlaneWiring plane() {
        return Objects.requireNonNull(plane, "the node does not serve yet");
    }
}
