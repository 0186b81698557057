package io.walrus.node.segment.tiering;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.StoreClaims;
import io.walrus.metadata.Tiering;
import io.walrus.metadata.TieringCommand;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.remote.ClaimListing;
import io.walrus.node.storage.remote.ClaimObjects;
import io.walrus.node.storage.remote.Ownership;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.node.task.FailingWork;
import io.walrus.node.task.Failures;
import io.walrus.node.task.Scheduler;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Renews the cluster's {@link StoreClaims}, and looks for those of its copies. Every node lists the
 * claims after each probe, and the first one to find a renewal due commits and writes it.
 *
 * <p>The next claim is committed only once the latest is in the store, so no outage makes the
 * cluster forget it. A cluster that finds a foreign claim renews no more. It cannot know whether it
 * is the copy, or an original that was stopped, so it objects to the other one's deletions.
 *
 * <p>One check runs at a time, and nothing blocks. The lock guards the time of the next renewal.
 */
final class ClaimRenewal {

    /**
     * This is a little less than the time between two probes, so that each one finds a claim due.
     */
    private static final long RENEWAL_MILLIS = 29_000;

    /** A node that has just started may be a copy, so it lets a running original renew first. */
    private static final long START_MILLIS = 2 * RENEWAL_MILLIS;

    private static final FailingWork.Work WORK =
            new FailingWork.Work("renewing", "the cluster's claim", "");
    private static final CompletionStage<Void> DONE = CompletableFuture.completedStage(null);

    private final MetadataService metadata;
    private final RemoteStore remote;
    private final Scheduler scheduler;
    private long seenNumber = -1;
    private long dueNanos;

    /** The token that this node last proposed. The other nodes give it time to write that claim. */
    private volatile String proposed = "";

    ClaimRenewal(MetadataService metadata, RemoteStore remote, Scheduler scheduler) {
        this.metadata = metadata;
        this.remote = remote;
        this.scheduler = scheduler;
    }

    synchronized void onChange() {
        long number =
                metadata.view().tiering().map(tiering -> tiering.claims().number()).orElse(0L);
        if (number != seenNumber) {
            long millis = seenNumber < 0 ? START_MILLIS : RENEWAL_MILLIS;
            dueNanos = scheduler.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
            seenNumber = number;
        }
    }

    private synchronized boolean isDue() {
        onChange();
        return seenNumber == 0 || scheduler.nanoTime() - dueNanos >= 0;
    }

    /** Fails if it should be repeated soon. */
    CompletionStage<Void> check() {
        return objects()
                .list()
                .thenCompose(listing -> confirm(listing).thenCompose(confirmed -> act(listing)))
                .whenComplete((done, failure) -> report(failure));
    }

    /** Lets other clusters delete again, before this one gives up its objects. */
    CompletionStage<Void> withdraw() {
        ClaimObjects objects = objects();
        return objects.list()
                .thenCompose(
                        listing ->
                                objects.delete(listing.objections())
                                        .thenCompose(done -> objects.delete(listing.adoptions())));
    }

    /** Returns whether the cluster shows signs of having started from the disks of another. */
    CompletionStage<Boolean> mayBeCopy() {
        return objects()
                .list()
                .thenCompose(
                        listing -> Refusals.caughtUp(metadata).thenApply(current -> listing.keys()))
                .thenApply(keys -> Optional.of(new ClaimListing(tiering(), keys)))
                .thenApply(listing -> Ownership.of(metadata.view(), listing) != Ownership.SOLE);
    }

    private void report(@Nullable Throwable failure) {
        if (failure == null) {
            remote.failingWork().succeeded(WORK);
        } else {
            long nowMillis = TimeUnit.NANOSECONDS.toMillis(scheduler.nanoTime());
            remote.failingWork().failed(WORK, Failures.causeOf(failure), nowMillis, () -> true);
        }
    }

    /** To a view that lags or has moved on, the cluster's own claims look like those of another. */
    private CompletionStage<Void> confirm(ClaimListing listing) {
        return listing.isDisputed() || !listing.objections().isEmpty()
                ? Refusals.caughtUp(metadata).thenRun(() -> requireCurrent(listing.tiering()))
                : DONE;
    }

    private void requireCurrent(Tiering listed) {
        Tiering now = tiering();
        if (!now.owner().equals(listed.owner()) || !now.claims().equals(listed.claims())) {
            throw Reason.CHANGED.refusal("the claims changed while they were being listed");
        }
    }

    private CompletionStage<Void> act(ClaimListing listing) {
        remote.saw(listing);
        if (!listing.hasForeignClaim()) {
            return objects()
                    .writeIfAbsent(listing.objections())
                    .thenCompose(done -> keepCurrent(listing));
        }
        // A cluster that is both outdated and at other addresses is clearly the copy.
        return listing.tiering().claims().haveMoved(metadata.view().nodes().values())
                ? DONE
                : objects().writeIfAbsent(listing.objections());
    }

    private CompletionStage<Void> keepCurrent(ClaimListing listing) {
        if (metadata.view().featureLevel() < FeatureLevel.OWNERSHIP) {
            return DONE;
        }
        if (!listing.unwritten().isEmpty()) {
            return isDue() || listing.tiering().claims().tokens().contains(proposed)
                    ? objects().write(listing.unwritten())
                    : DONE;
        }
        // Deleting first limits the number of claims even if the store refuses deletions.
        return isDue()
                ? objects().delete(obsoleteIn(listing)).thenCompose(deleted -> renew(listing))
                : DONE;
    }

    /**
     * While a member of 0.5.0 could act on an excess adoption, the other cluster must hear of it.
     */
    private List<String> obsoleteIn(ClaimListing listing) {
        var keys = new ArrayList<>(listing.superseded());
        if (metadata.view().featureLevel() >= FeatureLevel.RESILIENCE) {
            keys.addAll(listing.excessAdoptions());
        }
        return keys;
    }

    private CompletionStage<Void> renew(ClaimListing listing) {
        Tiering before = listing.tiering();
        proposed = remote.randomName();
        var renewal =
                new TieringCommand.RenewClaim(
                        before.owner(), before.claims().number() + 1, proposed);
        return Refusals.applied(metadata.propose(renewal), "the claim will be renewed again")
                .thenCompose(
                        applied ->
                                objects()
                                        .write(
                                                new ClaimListing(tiering(), listing.keys())
                                                        .unwritten()));
    }

    private ClaimObjects objects() {
        return new ClaimObjects(remote, tiering());
    }

    private Tiering tiering() {
        return metadata.view().tiering().orElseThrow();
    }
}
