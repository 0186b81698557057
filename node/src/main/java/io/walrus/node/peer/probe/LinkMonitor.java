package io.walrus.node.peer.probe;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.metadata.lease.MemberGossip;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.peer.probe.LinkReport.Flag;
import io.walrus.node.peer.probe.LinkReport.Port;
import io.walrus.node.peer.probe.LinkReports.Message;
import io.walrus.node.peer.probe.ProbedLinks.Link;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.task.MaintainedPart;
import io.walrus.node.task.Maintenance;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.SickNodes;
import io.walrus.node.task.Sickness;
import io.walrus.node.task.Stages;
import io.walrus.node.task.Ticker;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * Probes both ports of other nodes twice a second. The probe of a Raft port and its reply carry
 * {@link LinkReport}s, so a node also learns that others cannot reach it. From these it diagnoses
 * its own links, and copies the other nodes' verdicts to {@link SickNodes}.
 *
 * <p>After a late reply, it probes ten times as often, because packet loss delays only a few
 * probes.
 *
 * <p>Any thread; nothing blocks. The lock guards all measurements and reports, and is not held
 * while a probe is sent.
 */
public final class LinkMonitor implements MaintainedPart {

    private static final long ALERT_MILLIS = 50;

    /** Only the first probe of a link in each round carries reports. */
    private static final byte[] PING = {};

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final MemberGossip gossip;
    private final PeerLinks peers;
    private final SegmentStore store;
    private final Supplier<Set<Integer>> liveNodes;
    private final Scheduler scheduler;
    private final Ticker rounds = new Ticker(this::round);
    private final Ticker alerts;
    private final ProbedLinks links;
    private final LocalDelays delays;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private final AtomicBoolean isAwaitingLoops = new AtomicBoolean();
    private final LinkReports reports = new LinkReports();

    /** The probed nodes that have not been sent this round's message yet. */
    private final Set<Integer> uninformed = new HashSet<>();

    private Map<Integer, LinkReport> current = Map.of();
    private List<Link> probed = List.of();
    private long sequence;
    private volatile byte[] message = PING;
    private volatile Optional<SickNodes.Finding> diagnosis = Optional.empty();

    public LinkMonitor(
            LeaseHolder self,
            MetadataService metadata,
            MemberGossip gossip,
            PeerLinks peers,
            SegmentStore store,
            Supplier<Set<Integer>> liveNodes,
            Scheduler scheduler) {
        this.self = self;
        this.metadata = metadata;
        this.gossip = gossip;
        this.peers = peers;
        this.store = store;
        this.liveNodes = liveNodes;
        this.scheduler = scheduler;
        this.links = new ProbedLinks(self.nodeId());
        this.delays = new LocalDelays(TimeUnit.NANOSECONDS.toMillis(scheduler.nanoTime()));
        this.alerts = Ticker.started(scheduler, ALERT_MILLIS, this::probeWhileAlert);
    }

    /** Returns what is wrong with this node's links, if the cluster would do better without it. */
    public Optional<SickNodes.Finding> diagnosis() {
        return diagnosis;
    }

    /**
     * Adds a listener that runs after each round that has a {@link #diagnosis}. It must not block.
     */
    public void whileSick(Runnable listener) {
        listeners.add(listener);
    }

    @Override
    public void onStart() {
        gossip.answerWith(this::answer);
    }

    /** Runs while the cluster has other members. */
    @Override
    public void addTickers(BiConsumer<Period, Ticker> tickers) {
        tickers.accept(Period.SLOW, rounds);
    }

    @Override
    public void onChange(ViewChange change) {
        if (change.view().nodes().size() > 1) {
            rounds.request();
        }
    }

    @Override
    public void stop() {
        alerts.stop();
    }

    private boolean round() {
        if (noteTick()) {
            alerts.request();
        }
        update(metadata.view(), liveNodes.get(), flagsOfOtherParts());
        List<Link> due = probed();
        due.forEach(this::probe);
        if (store.syncsEachAppend() && isAskedFor(Flag.SLOW_SYNCS)) {
            store.syncTimes().probe();
        }
        if (diagnosis.isPresent()) {
            listeners.forEach(Runnable::run);
        }
        return !due.isEmpty();
    }

    private boolean probeWhileAlert() {
        probed().stream().filter(this::isReporting).forEach(this::probe);
        if (isAwaitingLoops.compareAndSet(false, true)) {
            long sinceMillis = nowMillis();
            Stages.onSuccess(peers.awaitEventLoops(), done -> noteLoops(sinceMillis));
        }
        return noteTick();
    }

    /** The event loops that answer probes may be overloaded while the timer is punctual. */
    private synchronized void noteLoops(long sinceMillis) {
        delays.paused(sinceMillis, nowMillis());
        isAwaitingLoops.set(false);
    }

    /** Returns whether to probe more often. */
    private synchronized boolean noteTick() {
        long now = nowMillis();
        boolean isAlert = links.wasAnyJustLate(now) || isAskedFor(Flag.ALERT);
        delays.ticked(now, now + (isAlert ? ALERT_MILLIS : Maintenance.SLOW_TICK_MILLIS));
        return isAlert;
    }

    private List<String> flagsOfOtherParts() {
        var flags = new ArrayList<String>();
        addIf(gossip.isMetadataLeader(), Flag.METADATA_LEADER, flags);
        addIf(store.syncTimes().isSlowInUse(), Flag.SLOW_SYNCS, flags);
        addIf(store.writeFault().isPresent(), Flag.CANNOT_WRITE, flags);
        return flags;
    }

    private synchronized void update(ClusterMetadata view, Set<Integer> live, List<String> flags) {
        long now = nowMillis();
        Set<Integer> members = view.nodes().keySet();
        links.follow(view.nodes());
        // A leader hears from a majority, even if packet loss holds up all probes for seconds.
        if (flags.contains(Flag.METADATA_LEADER.name())) {
            delays.heard(now);
        }
        delays.appended(store.appendedBytes(), now);
        LinkReport own = ownReport(flags, now);
        reports.put(own, now);
        publish(reports.current(members, now));
        probed = links.nextRound(current.keySet(), now);
        message = LinkReports.messageOf(own, current, live).encode();
        uninformed.clear();
        probed.forEach(link -> uninformed.add(link.node().id()));
        Optional<Sickness> before = store.sickNodes().own().filter(Sickness::isAvoided);
        // A sick node that hears nothing has no reason to think that it has recovered.
        if (before.isEmpty() || !delays.isCutOff(now) || probed.isEmpty()) {
            diagnosis =
                    new LinkDiagnosis(current, members, live, view.draining())
                            .of(self.nodeId(), before);
        }
    }

    private LinkReport ownReport(List<String> flags, long now) {
        Optional<SickNodes.Finding> verdict = store.sickNodes().findingOf(self.nodeId());
        addIf(verdict.filter(SickNodes.Finding::isLeaving).isPresent(), Flag.LEAVING, flags);
        addIf(delays.isReconnecting(now), Flag.RECONNECTING, flags);
        addIf(delays.isBusy(now) || flags.contains(Flag.SLOW_SYNCS.name()), Flag.BUSY, flags);
        addIf(links.wasAnyJustLate(now), Flag.ALERT, flags);
        return new LinkReport(
                self.nodeId(),
                self.boot(),
                ++sequence,
                links.faults(now),
                flags,
                verdict.map(found -> found.sickness().label()).orElse(""),
                verdict.map(SickNodes.Finding::detail).orElse(""));
    }

    private static void addIf(boolean applies, Flag flag, List<String> flags) {
        if (applies) {
            flags.add(flag.name());
        }
    }

    /** Passes on the verdicts that have changed or expired. */
    private void publish(Map<Integer, LinkReport> latest) {
        var nodes = new HashSet<>(current.keySet());
        nodes.addAll(latest.keySet());
        nodes.remove(self.nodeId());
        for (int node : nodes) {
            Optional<SickNodes.Finding> verdict = findingIn(latest, node);
            if (!verdict.equals(findingIn(current, node))) {
                store.sickNodes().record(node, verdict);
            }
        }
        current = latest;
    }

    private static Optional<SickNodes.Finding> findingIn(Map<Integer, LinkReport> all, int node) {
        return Optional.ofNullable(all.get(node)).flatMap(LinkReport::finding);
    }

    private void probe(Link link) {
        if (begin(link, Port.RAFT)) {
            Stages.onComplete(
                    gossip.exchange(link.node(), nextMessage(link)).thenAccept(this::receive),
                    (reply, failure) -> ended(link, Port.RAFT, failure == null));
        }
        // A node that is down or runs an earlier release is not judged.
        if (mayBeJudged(link) && begin(link, Port.CLIENT)) {
            Stages.onSuccess(
                    peers.askNode(link.node(), new Command.Hello()),
                    reply -> ended(link, Port.CLIENT, reply instanceof Reply.Json));
        }
    }

    private synchronized byte[] nextMessage(Link link) {
        return uninformed.remove(link.node().id()) ? message : PING;
    }

    private byte[] answer(byte[] request) {
        receive(request);
        return request.length == 0 ? PING : message;
    }

    private synchronized void receive(byte[] received) {
        delays.heard(nowMillis());
        if (received.length > 0) {
            reports.add(Message.decode(received), nowMillis());
        }
    }

    private synchronized boolean begin(Link link, Port port) {
        return link.to(port).begin(nowMillis());
    }

    private synchronized void ended(Link link, Port port, boolean isAnswered) {
        link.to(port).ended(isAnswered, nowMillis());
    }

    private synchronized List<Link> probed() {
        return probed;
    }

    private synchronized boolean isReporting(Link link) {
        return current.containsKey(link.node().id());
    }

    /** In a large cluster, a report expires before the next turn of its link. */
    private synchronized boolean mayBeJudged(Link link) {
        return isReporting(link) || link.raft().grade(nowMillis()) == RoundTrips.Grade.GOOD;
    }

    private synchronized boolean isAskedFor(Flag flag) {
        return current.values().stream()
                .anyMatch(one -> one.node() != self.nodeId() && one.has(flag));
    }

    private long nowMillis() {
        return TimeUnit.NANOSECONDS.toMillis(scheduler.nanoTime());
    }
}
