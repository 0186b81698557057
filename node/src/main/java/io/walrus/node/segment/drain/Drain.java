package io.walrus.node.segment.drain;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.Successors;
import io.walrus.node.segment.LeadershipTransfer;
import io.walrus.node.segment.drain.DrainPolicy.State;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.engine.WriteFault;
import io.walrus.node.task.MaintainedPart;
import io.walrus.node.task.SickNodes.Finding;
import io.walrus.node.task.Ticker;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;

/**
 * Keeps this node drained for either of two reasons: an operator or a planned stop has requested
 * it, or the node cannot write or is sick ({@link DrainPolicy}). The node takes new segments again
 * only when neither applies.
 *
 * <p>Any thread; nothing blocks. The lock guards the reasons, and keeps the requests to the
 * metadata in the order of their changes.
 */
public final class Drain implements MaintainedPart {

    private static final System.Logger LOG = System.getLogger(Drain.class.getName());

    /** A rollover that began before the disk hung never ends, so the transfer is begun again. */
    private static final int TICKS_PER_TRANSFER = 6;

    /** The handover is repeated, because a drained node can win an election. */
    private static final long METADATA_HANDOVER_MILLIS = 3_000;

    private final int self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final LeadershipTransfer transfer;

    private final NodeMonitor monitor;
    private final DrainPolicy policy = new DrainPolicy();
    private final Successors turns = new Successors();
    private final Ticker ticker = new Ticker(this::tick);

    private volatile Runnable metadataHandover = () -> {};
    private boolean isRequested;
    private boolean isForFault;
    private boolean isTransferring;
    private Optional<WriteFault> logged = Optional.empty();
    private int ticks;
    private long metadataHandoverDueMillis = Long.MIN_VALUE;

    public Drain(
            int self,
            MetadataService metadata,
            SegmentStore store,
            LeadershipTransfer transfer,
            NodeMonitor monitor) {
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.transfer = transfer;

        this.monitor = monitor;
        store.disk().onChange(ticker::request);
        monitor.whileSick(this::actWithoutTimer);
    }

    /** Sets how this node gives up the metadata leadership, if it has it. That must not block. */
    public void handOverMetadataBy(Runnable handover) {
        metadataHandover = handover;
    }

    /** Drains this node until {@link #undo}; completes like {@link MetadataService#drain}. */
    public synchronized CompletionStage<Void> request() {
        isRequested = true;
        publishVerdict();
        return metadata.drain();
    }

    /** Withdraws the request. A node that is sick or cannot write stays drained. */
    public synchronized CompletionStage<Void> undo() {
        isRequested = false;
        policy.shortenWait();
        return isForFault ? CompletableFuture.completedStage(null) : undrain();
    }

    private CompletionStage<Void> undrain() {
        transfer.end();
        return metadata.undrain();
    }

    /** Runs while this node is sick or cannot write, and until it is healthy again. */
    @Override
    public void addTickers(BiConsumer<Period, Ticker> tickers) {
        tickers.accept(Period.SLOW, ticker);
    }

    /** A node that lacks CPU time would need seconds for each further timer. */
    private void actWithoutTimer() {
        if (store.sickNodes().own().isEmpty()) {
            ticker.tick();
        } else {
            handOverMetadata();
        }
    }

    private boolean tick() {
        boolean isPending = decide();
        handOverMetadata();
        return isPending;
    }

    private void handOverMetadata() {
        if (claimMetadataHandover(monitor.nowMillis())) {
            metadataHandover.run();
        }
    }

    private synchronized boolean claimMetadataHandover(long nowMillis) {
        boolean isDue =
                store.sickNodes().own().isPresent() && nowMillis >= metadataHandoverDueMillis;
        if (isDue) {
            metadataHandoverDueMillis = nowMillis + METADATA_HANDOVER_MILLIS;
        }
        return isDue;
    }

    private synchronized boolean decide() {
        Optional<WriteFault> fault = store.writeFault();
        log(fault);
        ClusterMetadata view = metadata.view();
        List<Integer> successors = DrainPolicy.successors(fault, monitor.liveOthers());
        long now = monitor.nowMillis();
        List<SegmentId> led =
                policy.state() == State.PROBATION ? transfer.ledHere(view) : List.of();
        var facts =
                new DrainPolicy.Facts(
                        fault,
                        store.disk().hasRoomToSpare(),
                        successors.size(),
                        quorumOf(view.replicasOf(0)),
                        monitor.symptoms(),
                        led.size(),
                        view.topics().size() / Math.max(1, view.nodes().size()));
        State state = policy.update(facts, now);
        boolean drains = state == State.DRAINED;
        publishVerdict();
        monitor.limits().setOwn(policy.limit(), view);
        if (drains != isForFault) {
            change(drains);
        }
        if (isTransferring && ++ticks % TICKS_PER_TRANSFER == 0) {
            transfer.begin();
        }
        if (isForFault && fault.isEmpty()) {
            store.disk().check();
        }
        if (!isForFault && policy.isFaultSettled(now)) {
            handOver(transfer.ledHere(view), view, successors);
        } else if (state == State.PROBATION) {
            handOver(surplusOf(led, policy.limit().orElseThrow()), view, successors);
        }
        return state != State.HEALTHY || fault.isPresent();
    }

    /** Takeovers, new topics and older nodes do not know the limit, so they may far exceed it. */
    private static List<SegmentId> surplusOf(List<SegmentId> led, int limit) {
        return led.size() > 2 * limit ? led.subList(limit, led.size()) : List.of();
    }

    private void publishVerdict() {
        Optional<Finding> found =
                policy.finding().map(one -> new Finding(one.sickness(), one.detail(), isRequested));
        store.sickNodes().recordOwn(self, found);
    }

    private void change(boolean drains) {
        isForFault = drains;
        isTransferring = false;
        if (drains) {
            String why =
                    store.sickNodes().findingOf(self).map(Drain::describe).orElse("cannot write");
            LOG.log(Level.WARNING, "This node " + why + ", so it hands its topics to other nodes");
            metadata.drain().thenRun(this::transferIfDrained);
            if (store.sickNodes().own().isPresent()) {
                // Its own view may take seconds to show the drain.
                transferIfDrained();
            }
        } else if (!isRequested) {
            LOG.log(
                    Level.WARNING,
                    logged.isEmpty()
                            ? "This node leads topics again"
                            : "Too few other nodes can write, so this node may lead topics again");
            undrain();
        }
    }

    private synchronized void transferIfDrained() {
        if (isForFault) {
            isTransferring = true;
            transfer.begin();
        }
    }

    /** Even if too few nodes can write for most topics, those with fewer replicas need fewer. */
    private void handOver(List<SegmentId> surplus, ClusterMetadata view, List<Integer> successors) {
        if (successors.isEmpty()) {
            return;
        }
        for (SegmentId led : surplus) {
            TopicMetadata topic = view.topic(led.topic()).orElseThrow();
            if (quorumOf(view.replicasOf(topic)) <= successors.size()) {
                turns.choose(view, topic, successors)
                        .ifPresent(next -> transfer.handOver(led, next));
            }
        }
    }

    private static String describe(Finding found) {
        return "%s (%s)".formatted(found.sickness().phrase(), found.detail());
    }

    private static int quorumOf(int replicas) {
        return replicas / 2 + 1;
    }

    private void log(Optional<WriteFault> fault) {
        if (!fault.equals(logged)) {
            logged = fault;
            LOG.log(
                    Level.WARNING,
                    fault.map(
                                    why ->
                                            "This node cannot write, because "
                                                    + store.disk().reasonFor(why))
                            .orElse("This node can write again"));
        }
    }
}
