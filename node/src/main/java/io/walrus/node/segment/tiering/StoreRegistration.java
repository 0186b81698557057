package io.walrus.node.segment.tiering;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Tiering;
import io.walrus.metadata.TieringCommand;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.remote.OwnerNames;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.node.task.ClusterClock;
import io.walrus.node.task.EscapingLogger;
import io.walrus.node.task.FailureLog;
import io.walrus.node.task.Failures;
import io.walrus.node.task.JobOutcomes;
import io.walrus.node.task.MaintainedPart;
import io.walrus.node.task.OutOfMemory;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Stages;
import io.walrus.node.task.Ticker;
import io.walrus.protocol.ErrorCode;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;

/**
 * Records a node's object store in the metadata, has its marker created, and probes it from then
 * on. Each probe is followed by a check of {@link ClaimRenewal}.
 *
 * <p>The owner's name ends with the id of the node that recorded the store. Only that node creates
 * the marker or corrects the location, so nodes that see different stores cannot both use theirs.
 * If it is not a member, the member with the lowest id takes its place.
 *
 * <p>One check runs at a time. The lock guards the schedule.
 */
public final class StoreRegistration implements MaintainedPart {
    private static final System.Logger LOG =
            EscapingLogger.named(StoreRegistration.class.getName());
    private static final long PROBE_MILLIS = 30_000;
    private static final long RETRY_MILLIS_MIN = 50;
    private static final long RETRY_MILLIS_MAX = 2_000;
    private static final int LOGGED_TOPICS_MAX = 100;

    private final int nodeId;
    private final MetadataService metadata;
    private final RemoteStore remote;
    private final ClaimRenewal claims;
    private final JobOutcomes outcomes;
    private final Ticker ticker = new Ticker(this::tick);
    private final FailureLog failures = new FailureLog(() -> "using the object store");
    private final AtomicBoolean isChecking = new AtomicBoolean();
    private long retryMillis = RETRY_MILLIS_MIN;

    /** The state that the latest check began with, which is empty without a store. */
    private volatile List<?> checked = List.of();

    private volatile String announcedLocation = "";

    public StoreRegistration(
            int nodeId, MetadataService metadata, RemoteStore remote, Scheduler scheduler) {
        this.nodeId = nodeId;
        this.metadata = metadata;
        this.remote = remote;
        this.claims = new ClaimRenewal(metadata, remote, scheduler);
        this.outcomes =
                new JobOutcomes(
                        remote.failingWork(),
                        new ClusterClock(scheduler),
                        "checking",
                        "the marker and the claims");
        remote.watch(scheduler::nanoTime, this::retry);
    }

    @Override
    public void addTickers(BiConsumer<Period, Ticker> tickers) {
        tickers.accept(Period.FAST, ticker);
    }

    /** Gives the cluster a new owner's name for an operator. This node then creates its marker. */
    public CompletionStage<Void> changeOwner(boolean adopts) {
        return Refusals.caughtUp(metadata)
                .thenCompose(current -> changeOwner(metadata.view(), adopts));
    }

    private CompletionStage<Void> changeOwner(ClusterMetadata view, boolean adopts) {
        Tiering tiering = view.tiering().orElse(null);
        if (tiering == null) {
            return Refusals.failed(
                    ErrorCode.BAD_REQUEST,
                    "the cluster has no object store, so there is nothing to claim");
        }
        return prepareName(view, adopts)
                .exceptionallyCompose(StoreRegistration::refuseWithoutStore)
                .thenApply(name -> new TieringCommand.ChangeOwner(tiering.owner(), name, adopts))
                .thenCompose(
                        change ->
                                Refusals.appliedNewFeature(
                                        metadata.propose(change),
                                        "it is safe to run 'walrus store claim' again"));
    }

    /** A cluster may take back the objects that it has left to another, but its copy may not. */
    private CompletionStage<String> prepareName(ClusterMetadata view, boolean adopts) {
        String random = remote.randomName();
        String name = OwnerNames.of(random, nodeId);
        Tiering tiering = view.tiering().orElseThrow();
        if (adopts && !tiering.hasAdopted() && !tiering.formerOwners().isEmpty()) {
            return claims.mayBeCopy()
                    .thenApply(isCopy -> isCopy ? OwnerNames.ofReplacement(random, nodeId) : name);
        }
        CompletionStage<?> prepared =
                adopts || view.featureLevel() < FeatureLevel.OWNERSHIP
                        ? remote.probe()
                        : claims.withdraw();
        return prepared.thenApply(done -> name);
    }

    private static <T> CompletionStage<T> refuseWithoutStore(Throwable failure) {
        OutOfMemory.check(failure);
        throw Reason.STORE_UNAVAILABLE.refusal(
                "the cluster keeps its name, because this node cannot use the object store: "
                        + Failures.describe(failure));
    }

    @Override
    public void onChange(ViewChange change) {
        checkAgain();
    }

    private void checkAgain() {
        claims.onChange();
        if (!stateOf(metadata.view()).equals(checked)) {
            ticker.request();
        }
    }

    private List<?> stateOf(ClusterMetadata view) {
        return locationIn(view).isEmpty()
                ? List.of()
                : List.of(view.featureLevel(), view.tiering().map(Tiering::owner));
    }

    private Optional<String> locationIn(ClusterMetadata view) {
        return view.tiering().map(Tiering::location).or(remote::configured);
    }

    private boolean tick() {
        ClusterMetadata view = metadata.view();
        Optional<String> location = locationIn(view);
        if (location.isPresent() && isChecking.compareAndSet(false, true)) {
            checked = stateOf(view);
            announce(view, location.get());
            Stages.onComplete(
                    outcomes.watch("", "", () -> check(view).thenRun(() -> {})),
                    (done, failure) -> ended(failure == null));
        }
        return false;
    }

    private CompletionStage<?> check(ClusterMetadata view) {
        if (view.featureLevel() < FeatureLevel.SAFEGUARDS) {
            return CompletableFuture.completedStage(null);
        }
        if (mayRecord(view)) {
            String location = remote.configured().orElseThrow();
            String owner = OwnerNames.of(remote.randomName(), nodeId);
            return remote.reach(location, owner)
                    .thenCompose(reached -> currentView())
                    .thenCompose(current -> record(current, location, owner));
        }
        CompletionStage<?> marked =
                mayMark(view)
                        ? currentView().thenCompose(this::mark).handle((done, failure) -> true)
                        : CompletableFuture.completedStage(true);
        return marked.thenCompose(tried -> remote.probe()).thenCompose(probed -> claims.check());
    }

    private boolean mayRecord(ClusterMetadata view) {
        return view.tiering().isEmpty()
                || (remote.configured().isPresent()
                        && !remote.configured().equals(locationIn(view))
                        && isRegistrar(view)
                        && view.tiering().get().isUnusedBy(view.topics().values()));
    }

    private CompletionStage<?> record(ClusterMetadata view, String location, String owner) {
        return mayRecord(view)
                ? metadata.propose(new TieringCommand.UseObjectStore(location, owner))
                : CompletableFuture.completedStage(null);
    }

    /** A marker is never created again. Any key of the cluster shows that some node has seen it. */
    private boolean mayMark(ClusterMetadata view) {
        Tiering tiering = view.tiering().orElseThrow();
        return !remote.hasSeenMarker(tiering.owner())
                && isRegistrar(view)
                && tiering.keysWith(view.topics().values()).noneMatch(tiering::isBelowOwner);
    }

    /** A recovered cluster recognizes the store by the marker of the cluster that it replaces. */
    private CompletionStage<?> mark(ClusterMetadata view) {
        Tiering tiering = view.tiering().orElseThrow();
        return mayMark(view)
                ? remote.mark(
                        tiering,
                        Tiering.copiesOf(view.topics().values())
                                .findFirst()
                                .map(copy -> copy.key().split("/", 2)[0]))
                : CompletableFuture.completedStage(null);
    }

    private boolean isRegistrar(ClusterMetadata view) {
        String owner = view.tiering().orElseThrow().owner();
        Set<Integer> members = view.nodes().keySet();
        return nodeId
                == members.stream()
                        .filter(id -> OwnerNames.namesNode(owner, id))
                        .findFirst()
                        .or(() -> members.stream().min(Integer::compare))
                        .orElse(nodeId);
    }

    private CompletionStage<ClusterMetadata> currentView() {
        return metadata.catchUp()
                .thenCompose(
                        isCurrent ->
                                isCurrent
                                        ? CompletableFuture.completedStage(metadata.view())
                                        : CompletableFuture.failedStage(
                                                new IOException("the metadata has no leader")));
    }

    private synchronized void ended(boolean hasSucceeded) {
        isChecking.set(false);
        ClusterMetadata view = metadata.view();
        Optional<String> problem = remote.problem();
        if (hasSucceeded
                && problem.isEmpty()
                && (view.featureLevel() < FeatureLevel.SAFEGUARDS || !mayRecord(view))) {
            failures.succeeded();
            retryMillis = RETRY_MILLIS_MIN;
            ticker.requestAfter(PROBE_MILLIS);
        } else {
            // The first failures are normal while another node creates the marker.
            if (retryMillis == RETRY_MILLIS_MAX) {
                problem.ifPresent(failures::failed);
            }
            retryMillis = Math.min(RETRY_MILLIS_MAX, 2 * retryMillis);
            retry();
        }
        checkAgain();
    }

    private synchronized void retry() {
        ticker.requestAfter(retryMillis);
    }

    /** Earlier releases accepted and ignored the setting, so an operator may not expect these. */
    private void announce(ClusterMetadata view, String location) {
        if (location.equals(announcedLocation)) {
            return;
        }
        announcedLocation = location;
        List<String> topics =
                view.topics().values().stream()
                        .filter(topic -> topic.isTiered() && topic.partition() == 0)
                        .map(TopicMetadata::name)
                        .toList();
        LOG.log(
                System.Logger.Level.INFO,
                "The object store is {0}. Topics that upload to it{1}: {2}{3}",
                location,
                view.featureLevel() < FeatureLevel.SAFEGUARDS
                        ? " after 'walrus cluster upgrade'"
                        : "",
                topics.isEmpty()
                        ? "none"
                        : String.join(", ", topics.stream().limit(LOGGED_TOPICS_MAX).toList()),
                topics.size() > LOGGED_TOPICS_MAX ? " and more; see 'walrus topic list'" : "");
    }
}
