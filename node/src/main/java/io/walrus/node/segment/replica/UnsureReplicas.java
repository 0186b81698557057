package io.walrus.node.segment.replica;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.engine.UnsureSegments;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.task.ConcurrencyLimit;
import io.walrus.node.task.FailureLog;
import io.walrus.node.task.MaintainedPart;
import io.walrus.node.task.SerialTask;
import io.walrus.node.task.Ticker;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * Makes a node sure again after it may have lost its newest writes ({@link UnsureSegments}).
 *
 * <p>The doubt about a segment ends when the metadata shows its seal. A segment that this node led
 * is sealed after any restart. The leader of any other still counts the confirmations that this
 * node may have lost, so it is asked to roll the segment over, which copies whatever is missing.
 * Catching up instead would not cover an entry or a cursor position that the leader has sent, but
 * has not yet stored itself. Any thread; nothing blocks.
 */
final class UnsureReplicas implements MaintainedPart {

    private static final System.Logger LOG = System.getLogger(UnsureReplicas.class.getName());

    /** Enough to share Raft entries and syncs, and few enough to keep each topic's pause short. */
    private static final int ROLLOVERS_MAX = 256;

    /** Asks a leader to end a segment, and completes with whether that leader has agreed. */
    interface Leaders {
        CompletionStage<Boolean> askToRoll(StoredSegment segment, int leader);
    }

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final UnsureSegments unsure;
    private final Leaders leaders;
    private final Supplier<Set<Integer>> liveNodes;
    private final Ticker ticker = new Ticker(this::tick);
    private final SerialTask saving = new SerialTask(this::save);
    private final SerialTask asking = new SerialTask(this::askLeaders);
    private final FailureLog saves = new FailureLog(() -> "storing the list of unsure segments");

    /** An earlier release agrees, but keeps an empty segment. It is asked again much later. */
    private final Set<StoredSegment> agreed = ConcurrentHashMap.newKeySet();

    private final AtomicBoolean asksAll = new AtomicBoolean();
    private volatile boolean isStopped;

    UnsureReplicas(
            LeaseHolder self,
            MetadataService metadata,
            SegmentStore store,
            Leaders leaders,
            Supplier<Set<Integer>> liveNodes) {
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.unsure = store.replicas().unsure();
        this.leaders = leaders;
        this.liveNodes = liveNodes;
    }

    /** Runs while the list is not stored, or a leader has yet to agree. */
    @Override
    public void addTickers(BiConsumer<Period, Ticker> tickers) {
        tickers.accept(Period.SLOW, ticker);
    }

    @Override
    public void onChange(ViewChange change) {
        if (unsure.isUnlimited() && isRegistered(change.view())) {
            limitDoubt(change.view());
            ticker.tick();
        }
    }

    /** Such a view has every segment that an earlier run of this node may have written. */
    private boolean isRegistered(ClusterMetadata view) {
        return view.node(self.nodeId())
                .filter(node -> node.storeId().equals(self.storeId()) && node.boot() == self.boot())
                .isPresent();
    }

    private void limitDoubt(ClusterMetadata view) {
        var replicated = new ArrayList<StoredSegment>();
        var single = new ArrayList<StoredSegment>();
        for (TopicMetadata topic : view.topics().values()) {
            for (SegmentMetadata segment : topic.segments()) {
                if (mayHaveWritten(segment)) {
                    (segment.isReplicated() ? replicated : single)
                            .add(StoredSegment.of(topic, segment.number()));
                }
            }
        }
        unsure.limitTo(replicated);
        if (!replicated.isEmpty()) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "This node may have lost its newest writes, because {0}. The other replicas will supply what it lacks of its unsealed segments ({1} in all, such as {2})",
                    unsure.cause(),
                    Integer.toString(replicated.size()),
                    replicated.get(0));
        }
        if (!single.isEmpty()) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "This node may have lost acknowledged entries and cursor positions, because {0}. Its unsealed segments without another replica ({1} in all, such as {2}) end with the entries that are left",
                    unsure.cause(),
                    Integer.toString(single.size()),
                    single.get(0));
        }
    }

    private boolean mayHaveWritten(SegmentMetadata segment) {
        return segment.state() != SegmentState.SEALED
                && !segment.isUnused()
                && segment.isAt(self.nodeId(), self.storeId())
                && !self.opened(segment);
    }

    /** Rarely: deletes a list that is no longer needed, and asks earlier releases again. */
    @Override
    public void monitor() {
        if (isPending()) {
            ticker.request();
        }
        if (!agreed.isEmpty()) {
            asksAll.set(true);
            asking.request();
        }
    }

    @Override
    public void stop() {
        isStopped = true;
    }

    /** Whether this node is a follower of the open segment, and may lack what it has confirmed. */
    boolean isLagging(StoredSegment segment) {
        return unsure.contains(segment)
                && !agreed.contains(segment)
                && followed(segment, metadata.view()).isPresent();
    }

    /** The segments for which {@link #isLagging} is true. */
    List<StoredSegment> lagging() {
        return unsure.list().stream().filter(this::isLagging).toList();
    }

    private Optional<SegmentMetadata> followed(StoredSegment segment, ClusterMetadata view) {
        return segment.knownIn(view)
                .filter(known -> known.state() == SegmentState.OPEN)
                .filter(known -> known.leaderNode() != self.nodeId() && mayHaveWritten(known));
    }

    private boolean tick() {
        boolean isPending = isPending();
        if (isPending) {
            saving.request();
            asking.request();
        }
        return isPending;
    }

    private boolean isPending() {
        ClusterMetadata view = metadata.view();
        if (!isRegistered(view)) {
            return false;
        }
        for (StoredSegment segment : unsure.list()) {
            if (segment.knownIn(view).filter(this::mayHaveWritten).isEmpty()) {
                unsure.remove(segment);
            }
        }
        agreed.removeIf(segment -> !unsure.contains(segment));
        return unsure.needsSave() || !lagging().isEmpty();
    }

    private CompletionStage<?> save() {
        if (isStopped || !unsure.needsSave()) {
            return CompletableFuture.completedStage(null);
        }
        return store.onWorker(
                        () -> {
                            unsure.save();
                            return true;
                        })
                .thenRun(saves::succeeded)
                .exceptionally(
                        failure -> {
                            saves.failed(Refusals.of(failure).message());
                            return null;
                        });
    }

    private CompletionStage<?> askLeaders() {
        List<StoredSegment> due = asksAll.getAndSet(false) ? unsure.list() : lagging();
        return new ConcurrencyLimit(ROLLOVERS_MAX).each(due, this::ask);
    }

    /** The segments of a leader that is down are taken over instead. */
    private CompletionStage<Boolean> ask(StoredSegment segment) {
        return followed(segment, metadata.view())
                .map(SegmentMetadata::leaderNode)
                .filter(leader -> !isStopped && liveNodes.get().contains(leader))
                .map(leader -> leaders.askToRoll(segment, leader))
                .orElseGet(() -> CompletableFuture.completedStage(false))
                .thenApply(hasAgreed -> hasAgreed && agreed.add(segment));
    }
}
