package io.walrus.node.segment.drain;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.metadata.lease.MemberGossip;
import io.walrus.node.peer.Peer;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.segment.ReplacedLeaders;
import io.walrus.node.segment.drain.Delays.Grade;
import io.walrus.node.segment.drain.Report.Fault;
import io.walrus.node.segment.drain.Report.Flag;
import io.walrus.node.segment.drain.Report.Kind;
import io.walrus.node.segment.drain.Report.Work;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.engine.SyncTimes;
import io.walrus.node.storage.engine.WriteFault;
import io.walrus.node.task.MaintainedPart;
import io.walrus.node.task.Maintenance;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.SickNodes;
import io.walrus.node.task.SickNodes.Finding;
import io.walrus.node.task.Sickness;
import io.walrus.node.task.Stages;
import io.walrus.node.task.Ticker;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Times this node's syncs and its {@link Link}s to other nodes. The probe of a Raft port and its
 * reply carry {@link Report}s. Twice a second, the monitor diagnoses its own node from them, and
 * copies the other nodes' states to {@link SickNodes}.
 *
 * <p>Any thread; nothing blocks. The lock guards the reports and the loads, and is not held while a
 * probe is sent.
 */
public final class NodeMonitor implements MaintainedPart {

    /** The interval of probes after a late reply, since packet loss delays only a few of them. */
    private static final long ALERT_MILLIS = 50;

    /** A round probes this many neighbours, as many links in trouble, and one more in turn. */
    private static final int NEIGHBOURS = 4;

    /** Shorter than it takes for a link to count as broken. */
    private static final long CUT_OFF_MILLIS = 3_000;

    /** Longer than a request on a dead connection takes to time out. */
    private static final long RECONNECT_MILLIS = 6_000;

    /** Only the first probe of a link in each round carries reports. */
    private static final byte[] PING = {};

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final MemberGossip gossip;
    private final PeerLinks peers;
    private final SegmentStore store;
    private final Supplier<Set<Integer>> liveNodes;
    private final LongSupplier leaselessNanos;
    private final LongSupplier appendCount;
    private final Scheduler scheduler;
    private final Ticker rounds = new Ticker(this::round);
    private final Ticker alerts;
    private final ConcurrentSkipListMap<Integer, Link> links = new ConcurrentSkipListMap<>();
    private final Delays syncs = new Delays();
    private final Delays pauses = new Delays();
    private final LongAdder confirmedBytes = new LongAdder();
    private final Load network;
    private final Load disk;
    private final Load requests;
    private final Reports reports = new Reports();
    private final LeaderLimits limits;
    private final StarvedPeers starved = new StarvedPeers();
    private final AtomicBoolean isAwaitingLoops = new AtomicBoolean();

    /** The probed nodes that have not been sent this round's message yet. */
    private final Set<Integer> uninformed = new HashSet<>();

    /** Since when each sick peer has been drained. */
    private final Map<Integer, Long> drainedMillis = new HashMap<>();

    private long sequence;
    private long heardMillis;
    private long reconnectedMillis;
    private long tickDueMillis;
    private long updatedMillis;
    private long excusedUntilMillis;
    private volatile boolean isStopped;
    private volatile int syncMillis;
    private volatile Map<Integer, Report> current = Map.of();
    private volatile List<Link> probed = List.of();
    private volatile byte[] message = PING;
    private volatile DrainPolicy.Symptoms symptoms = DrainPolicy.Symptoms.NONE;
    private volatile Runnable whileSick = () -> {};

    /**
     * @param leaselessNanos the time since this node's lease expired; negative while it has one
     * @param appendCount the appends that have reached this node
     */
    public NodeMonitor(
            LeaseHolder self,
            MetadataService metadata,
            MemberGossip gossip,
            PeerLinks peers,
            SegmentStore store,
            Supplier<Set<Integer>> liveNodes,
            LongSupplier leaselessNanos,
            LongSupplier appendCount,
            Scheduler scheduler) {
        this.self = self;
        this.metadata = metadata;
        this.gossip = gossip;
        this.peers = peers;
        this.store = store;
        this.liveNodes = liveNodes;
        this.leaselessNanos = leaselessNanos;
        this.appendCount = appendCount;
        this.scheduler = scheduler;
        this.limits = new LeaderLimits(self.nodeId(), store.sickNodes());
        long now = nowMillis();
        this.network = new Load(Load.BYTE_RATE_MIN, now);
        this.disk = new Load(Load.BYTE_RATE_MIN, now);
        this.requests = new Load(Load.REQUEST_RATE_MIN, now);
        this.heardMillis = now;
        this.tickDueMillis = now;
        this.excusedUntilMillis = now;
        this.reconnectedMillis = now + RECONNECT_MILLIS;
        this.alerts = Ticker.started(scheduler, ALERT_MILLIS, this::probeWhileAlert);
        store.syncTimes().onSlowPeriod(took -> syncs.record(took, 0, nowMillis()));
    }

    /** Records a follower's reply to entries. The leader compares it with its own disk. */
    public void confirmed(int node, long bytes, long tookNanos) {
        confirmedBytes.add(bytes);
        Link link = links.get(node);
        if (link != null) {
            link.confirmed(TimeUnit.NANOSECONDS.toMillis(tookNanos), syncMillis, nowMillis());
        }
    }

    /** Keeps new partitions away from a leader that has just been replaced. */
    public void onTakeover(ReplacedLeaders.Leader leader) {
        limits.onTakeover(leader, nowMillis());
    }

    /**
     * Returns the other live nodes, each with the reason why it cannot write, if it reports one.
     */
    Map<Integer, Optional<WriteFault>> liveOthers() {
        var others = new TreeMap<Integer, Optional<WriteFault>>();
        liveNodes
                .get()
                .forEach(node -> others.put(node, reportOf(node).flatMap(Report::writeFault)));
        others.remove(self.nodeId());
        return others;
    }

    DrainPolicy.Symptoms symptoms() {
        return symptoms;
    }

    LeaderLimits limits() {
        return limits;
    }

    /** Sets what runs after each round that finds this node sick. It must not block. */
    void whileSick(Runnable listener) {
        whileSick = listener;
    }

    @Override
    public void onStart() {
        gossip.answerWith(
                request -> {
                    receive(request);
                    if (request.length > 0 && noteOverdueRound()) {
                        diagnose();
                    }
                    return request.length == 0 ? PING : message;
                });
    }

    /** Runs while the cluster has other members. */
    @Override
    public void addTickers(BiConsumer<Period, Ticker> tickers) {
        tickers.accept(Period.SLOW, rounds);
    }

    @Override
    public void onChange(ViewChange change) {
        limits.onChange(change.view(), nowMillis());
        if (change.view().nodes().size() > 1) {
            rounds.request();
        }
    }

    @Override
    public void stop() {
        isStopped = true;
        alerts.stop();
    }

    private boolean round() {
        if (noteTick()) {
            alerts.request();
        }
        diagnose();
        return !probed.isEmpty();
    }

    private void diagnose() {
        update(metadata.view(), liveNodes.get(), store.writeFault());
        probed.forEach(this::probe);
        boolean hasSlowDisk = store.sickNodes().own().equals(Optional.of(Sickness.DISK_SLOW));
        if (store.syncsEachAppend() && (hasSlowDisk || anyReportHas(Flag.SLOW_SYNCS))) {
            store.syncTimes().probe();
        }
        if (symptoms.finding().isPresent()) {
            whileSick.run();
        }
    }

    /**
     * Returns whether a peer's message should start the round. The timers of a starved node run
     * seconds late, while its Raft port may answer promptly enough to keep it metadata leader.
     */
    private synchronized boolean noteOverdueRound() {
        boolean isOverdue =
                !isStopped
                        && nowMillis() - updatedMillis >= 2 * Maintenance.SLOW_TICK_MILLIS
                        && reportOf(self.nodeId()).filter(Report::isPausing).isPresent();
        if (isOverdue) {
            notePause(tickDueMillis);
        }
        return isOverdue;
    }

    private boolean probeWhileAlert() {
        probed.stream().filter(link -> current.containsKey(link.node.id())).forEach(this::probe);
        if (isAwaitingLoops.compareAndSet(false, true)) {
            long sinceMillis = nowMillis();
            Stages.onSuccess(
                    peers.awaitEventLoops(),
                    done -> {
                        notePause(sinceMillis);
                        isAwaitingLoops.set(false);
                    });
        }
        return noteTick();
    }

    /** Returns whether to probe more often. */
    private synchronized boolean noteTick() {
        boolean isAlert = anyReportHas(Flag.ALERT) || wasAnyJustLate(nowMillis());
        notePause(tickDueMillis);
        tickDueMillis = nowMillis() + (isAlert ? ALERT_MILLIS : Maintenance.SLOW_TICK_MILLIS);
        return isAlert;
    }

    private void notePause(long dueMillis) {
        long now = nowMillis();
        pauses.record(now - dueMillis, Delays.LATE_MILLIS / 2, now);
    }

    private synchronized void update(
            ClusterMetadata view, Set<Integer> live, Optional<WriteFault> fault) {
        long now = nowMillis();
        updatedMillis = now;
        Set<Integer> members = view.nodes().keySet();
        followMembers(view);
        // A leader hears from a majority, even if packet loss holds up all probes for seconds.
        if (gossip.isMetadataLeader()) {
            receive(PING);
        }
        Work work = measureWork(fault, now);
        boolean hasOneBadLink = Link.isOnlyOneBad(links.values(), pauses.grade(now), now);
        Report own = ownReport(work, !hasOneBadLink && isBusy(now), now);
        reports.add(new Reports.Message(own, List.of()), now);
        current = reports.current(members, now);
        Function<Report, Diagnosis> diagnosisOf =
                report -> new Diagnosis(report, current, members, live, view.draining());
        Diagnosis diagnosis = diagnosisOf.apply(own);
        copyVerdicts(diagnosis, now);
        gossip.takeOverFrom(starved.update(peersReports(), diagnosisOf, now));
        limits.onRound(view, live, current, now);
        probed = nextRound(now);
        message = Reports.messageOf(own, current, live).encode();
        uninformed.clear();
        probed.forEach(link -> uninformed.add(link.node.id()));
        Optional<Finding> before = store.sickNodes().findingOf(self.nodeId());
        // A sick node that hears nothing has no reason to think that it has recovered.
        if (before.isEmpty() || now - heardMillis < CUT_OFF_MILLIS || probed.isEmpty()) {
            boolean hasLease = leaselessNanos.getAsLong() < 0;
            symptoms =
                    new DrainPolicy.Symptoms(
                            diagnosis.finding(before),
                            diagnosis.hasDelaysBeyond(drainedMillis.keySet()),
                            diagnosis.isReplaceable(),
                            network.isNotable(),
                            network.isThrottled() && hasLease && !hasOneBadLink);
        }
    }

    private List<Report> peersReports() {
        return current.values().stream().filter(one -> one.node() != self.nodeId()).toList();
    }

    /** A member with a new address starts afresh, because it may be farther away. */
    private void followMembers(ClusterMetadata view) {
        links.keySet().retainAll(view.nodes().keySet());
        for (NodeMetadata node : view.nodes().values()) {
            Link known = links.get(node.id());
            if (node.id() != self.nodeId()
                    && (known == null
                            || !Peer.of(known.node).equals(Peer.of(node))
                            || !known.node.raftName().equals(node.raftName()))) {
                links.put(node.id(), new Link(node));
            }
        }
    }

    /** Replicas write the same bytes, so a disk is compared with the busiest other one. */
    private Work measureWork(Optional<WriteFault> fault, long now) {
        Optional<Long> typical = store.syncTimes().typicalMillis();
        syncMillis = typical.orElse(0L).intValue();
        // A node may find all replies prompt if its own timers are late, or if its links were
        // already full when it measured their fastest round trips.
        boolean seemsLate = pauses.grade(now) != Grade.GOOD || isLateForAPeer();
        boolean isCalm =
                !seemsLate
                        && syncMillis < SyncTimes.SLOW_MILLIS / 2
                        && !syncs.wasJustStrained(now)
                        && links.values().stream().noneMatch(link -> link.wasJustStrained(now));
        boolean isLate =
                seemsLate
                        || syncs.wasJustLate(now)
                        || links.values().stream().anyMatch(one -> one.wasJustLate(now));
        long read = store.replicas().servedBytes();
        network.update(
                confirmedBytes.sum() + peers.forwardedBytes() + read,
                peersRate(Work::sentRate, 0.5),
                isCalm,
                isLate,
                now);
        disk.update(
                store.appendedBytes() + read, peersRate(Work::diskRate, 1), isCalm, isLate, now);
        long requestCount =
                appendCount.getAsLong() + store.reads().readCount() + peers.forwardedQuestions();
        requests.update(requestCount, peersRate(Work::requestRate, 0.5), isCalm, isLate, now);
        var faults = new ArrayList<Fault>();
        links.values().forEach(link -> faults.add(link.work(now)));
        faults.add(new Fault(self.nodeId(), Kind.PAUSES, pauses.grade(now)));
        if (store.sickNodes().own().isPresent() || !isExcusedBy(disk, now)) {
            faults.add(new Fault(self.nodeId(), Kind.SYNCS, syncs.grade(now)));
        }
        faults.removeIf(one -> !one.isBad());
        return new Work(
                faults,
                typical,
                network.perSecond(),
                disk.perSecond(),
                requests.perSecond(),
                fault.map(WriteFault::label).orElse(""));
    }

    private boolean isLateForAPeer() {
        return current.values().stream()
                .flatMap(report -> report.faults().stream())
                .anyMatch(fault -> fault.peer() == self.nodeId());
    }

    private long peersRate(ToLongFunction<Work> rate, double quantile) {
        return Reports.peersRate(self.nodeId(), current, rate, quantile);
    }

    private boolean isBusy(long now) {
        return Stream.of(network, disk, requests).anyMatch(load -> isExcusedBy(load, now));
    }

    private boolean isExcusedBy(Load load, long now) {
        return load.explainsDelays(now) || now < excusedUntilMillis;
    }

    private Report ownReport(Work work, boolean isBusy, long now) {
        Optional<Finding> verdict = store.sickNodes().findingOf(self.nodeId());
        boolean hasSlowSyncs = store.syncTimes().isSlowInUse();
        return new Report(
                self.nodeId(),
                self.boot(),
                ++sequence,
                links.values().stream().flatMap(link -> link.probes(now)).toList(),
                Stream.of(Flag.values())
                        .filter(flag -> applies(flag, work, isBusy, hasSlowSyncs, now))
                        .map(Flag::name)
                        .toList(),
                verdict.map(found -> found.sickness().label()).orElse(""),
                verdict.map(Finding::detail).orElse(""),
                Optional.of(work),
                limits.own());
    }

    private boolean applies(Flag flag, Work work, boolean isBusy, boolean hasSlowSyncs, long now) {
        return switch (flag) {
            case METADATA_LEADER -> gossip.isMetadataLeader();
            case RECONNECTING -> now - heardMillis >= CUT_OFF_MILLIS || now < reconnectedMillis;
            case BUSY -> isBusy || (hasSlowSyncs && pauses.grade(now) != Grade.SLOW);
            case ALERT -> wasAnyJustLate(now);
            case SLOW_SYNCS -> hasSlowSyncs;
            case CANNOT_WRITE -> !work.writeFault().isEmpty();
            case LEAVING ->
                    store.sickNodes()
                            .findingOf(self.nodeId())
                            .filter(Finding::isLeaving)
                            .isPresent();
        };
    }

    /**
     * If a peer returns soon after its drain while this node has delays of its own, the delays have
     * followed the work. Another drain would only pass them on, so this node is excused for a time.
     */
    private void copyVerdicts(Diagnosis diagnosis, long now) {
        var nodes = new HashSet<>(current.keySet());
        nodes.addAll(drainedMillis.keySet());
        nodes.remove(self.nodeId());
        for (int node : nodes) {
            Optional<Finding> verdict = reportOf(node).flatMap(Report::finding);
            store.sickNodes().record(node, verdict);
            if (verdict.isPresent()) {
                drainedMillis.putIfAbsent(node, now);
            } else if (drainedMillis.containsKey(node)
                    && now - drainedMillis.remove(node) < DrainPolicy.BRIEF_MILLIS
                    && diagnosis.hasDelaysBeyond(Set.of(node))) {
                excusedUntilMillis = now + DrainPolicy.RELAPSE_MILLIS;
            }
        }
    }

    /** That is every link of up to six nodes, and a larger cluster costs each node no more. */
    private List<Link> nextRound(long now) {
        var ring = new ArrayList<>(links.tailMap(self.nodeId()).values());
        ring.addAll(links.headMap(self.nodeId()).values());
        if (ring.size() <= NEIGHBOURS) {
            return Collections.unmodifiableList(ring);
        }
        List<Link> distant = ring.subList(NEIGHBOURS / 2, ring.size() - NEIGHBOURS / 2);
        var round = new LinkedHashSet<>(ring);
        distant.forEach(round::remove);
        round.add(distant.get(Math.floorMod(sequence, distant.size())));
        distant.stream()
                .filter(
                        link ->
                                link.wasProbeJustLate(now)
                                        || link.probes(now).findAny().isPresent())
                .sorted(Comparator.comparing(link -> !current.containsKey(link.node.id())))
                .limit(NEIGHBOURS)
                .forEach(round::add);
        return List.copyOf(round);
    }

    private void probe(Link link) {
        if (link.raft.begin(nowMillis())) {
            Stages.onComplete(
                    gossip.exchange(link.node, nextMessage(link)).thenAccept(this::receive),
                    (reply, failure) -> link.raft.ended(failure == null, nowMillis()));
        }
        // A node that is down or does not report is not judged. In a large cluster, however, a
        // report expires before the next turn of its link.
        boolean mayBeJudged =
                current.containsKey(link.node.id()) || link.raft.grade(nowMillis()) == Grade.GOOD;
        if (mayBeJudged && link.client.begin(nowMillis())) {
            Stages.onSuccess(
                    peers.hello(link.node),
                    isAnswered -> link.client.ended(isAnswered, nowMillis()));
        }
    }

    private synchronized byte[] nextMessage(Link link) {
        return uninformed.remove(link.node.id()) ? message : PING;
    }

    private synchronized void receive(byte[] received) {
        long now = nowMillis();
        if (now - heardMillis >= CUT_OFF_MILLIS) {
            reconnectedMillis = now + RECONNECT_MILLIS;
        }
        heardMillis = now;
        if (received.length > 0) {
            reports.add(Reports.Message.decode(received), now);
        }
    }

    private boolean wasAnyJustLate(long now) {
        return links.values().stream().anyMatch(link -> link.wasProbeJustLate(now));
    }

    private boolean anyReportHas(Flag flag) {
        return current.values().stream().anyMatch(report -> report.has(flag));
    }

    private Optional<Report> reportOf(int node) {
        return Optional.ofNullable(current.get(node));
    }

    long nowMillis() {
        return TimeUnit.NANOSECONDS.toMillis(scheduler.nanoTime());
    }
}
