package io.walrus.node.operation.upgrade;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.UseFeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.RefusalCode;
import io.walrus.metadata.ViewChange;
import io.walrus.node.segment.Refusals;
import io.walrus.node.task.FailureLog;
import io.walrus.node.task.Scheduler;
import io.walrus.protocol.ErrorCode;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Raises the cluster's feature level, for an operator's upgrade or for a request that an earlier
 * release accepted by raising it.
 *
 * <p>Any command in the metadata log raises the cluster to the command's level. The parts of a node
 * therefore get a {@linkplain #guard guarded} service, which refuses commands above the current
 * level, and only this class can reach the unguarded one. Thread-safe; nothing blocks.
 */
public final class Upgrades {
    private static final System.Logger LOG = System.getLogger(Upgrades.class.getName());

    /** The last level that a release reached without an upgrade. It never changes. */
    public static final int BY_REQUEST_MAX = FeatureLevel.OPERATIONS;

    private static final long RETRY_MILLIS = 1_000;

    private Upgrades() {}

    /** Returns a service through which no proposal can raise the level. */
    public static MetadataService guard(MetadataService metadata) {
        return new Guarded(unguarded(metadata));
    }

    /**
     * Raises the level for an operator. A cluster that is at that level or above stays where it is.
     */
    public static CompletionStage<Void> upgrade(MetadataService metadata, int level) {
        int before = metadata.view().featureLevel();
        if (level <= before) {
            return CompletableFuture.completedStage(null);
        }
        if (level < FeatureLevel.SIZES || level > FeatureLevel.NEWEST) {
            return Refusals.failed(
                    ErrorCode.BAD_REQUEST,
                    "expected a feature level from %d to %d, got %d; 'walrus cluster upgrade --dry-run' lists the levels"
                            .formatted(FeatureLevel.SIZES, FeatureLevel.NEWEST, level));
        }
        return Refusals.appliedNewFeature(
                raise(metadata, new UseFeatureLevel(level), "an operator has upgraded it"),
                "it is safe to run 'walrus cluster upgrade' again");
    }

    /**
     * Proposes the command of a client's or an operator's request, which may raise the level as far
     * as {@link #BY_REQUEST_MAX}.
     */
    public static CompletionStage<Outcome> propose(
            MetadataService metadata, MetadataCommand command) {
        return command.featureLevel() > BY_REQUEST_MAX
                ? guard(metadata).propose(command)
                : raise(metadata, command, "a request or a node's option needs that level");
    }

    /** Like {@link #propose}, for a request whose feature is not a metadata command. */
    public static CompletionStage<Outcome> require(MetadataService metadata, int level) {
        ClusterMetadata view = metadata.view();
        return view.featureLevel() >= level
                ? CompletableFuture.completedStage(new Outcome.Applied(view.version(), false))
                : propose(metadata, new UseFeatureLevel(level));
    }

    /**
     * Asks for {@link FeatureLevel#RECOVERY} before an operator removes a node with lost entries.
     * Version 0.2.0 let groups continue after such a removal, which now needs a record of the loss.
     */
    public static CompletionStage<Outcome> requireForRemoval(MetadataService metadata) {
        return metadata.view().featureLevel() >= FeatureLevel.RECOVERY
                ? require(metadata, FeatureLevel.RECOVERY)
                : raise(
                        metadata,
                        new UseFeatureLevel(FeatureLevel.RECOVERY),
                        "a node with lost entries is being removed");
    }

    /**
     * Requires {@link FeatureLevel#OPERATIONS} for a node that was started with a zone or a
     * rebalance rate, and retries until the cluster has that level or the node stops.
     */
    public static void requireForPlacement(MetadataService metadata, Scheduler scheduler) {
        retry(
                metadata,
                scheduler,
                new FailureLog(() -> "raising the feature level for --zone or --rebalance-rate"));
    }

    private static void retry(MetadataService metadata, Scheduler scheduler, FailureLog failures) {
        var _ =
                require(metadata, FeatureLevel.OPERATIONS)
                        .thenAccept(
                                outcome -> {
                                    if (outcome.isApplied()) {
                                        failures.succeeded();
                                    } else if (!isRefused(outcome, RefusalCode.CLOSED)) {
                                        failures.failed(
                                                Refusals.ofProposal(outcome, null).message());
                                        scheduler.schedule(
                                                RETRY_MILLIS,
                                                () -> retry(metadata, scheduler, failures));
                                    }
                                });
    }

    /** Returns whether a proposal was refused because the cluster cannot use its level yet. */
    public static boolean lacksLevel(Outcome outcome) {
        return isRefused(outcome, RefusalCode.UPGRADE_REQUIRED)
                || isRefused(outcome, RefusalCode.NODE_TOO_OLD);
    }

    private static boolean isRefused(Outcome outcome, RefusalCode code) {
        return outcome instanceof Outcome.Refused refused && refused.code() == code;
    }

    private static CompletionStage<Outcome> raise(
            MetadataService metadata, MetadataCommand command, String reason) {
        boolean raises = command.featureLevel() > metadata.view().featureLevel();
        return unguarded(metadata)
                .propose(command)
                .thenApply(
                        outcome -> {
                            if (raises && outcome.isApplied()) {
                                LOG.log(
                                        System.Logger.Level.INFO,
                                        "The cluster is now at feature level {0}, because {1}",
                                        command.featureLevel(),
                                        reason);
                            }
                            return outcome;
                        });
    }

    private static MetadataService unguarded(MetadataService metadata) {
        return metadata instanceof Guarded guarded ? guarded.service : metadata;
    }

    /**
     * Requires a level for requests that wait in a queue and ask again, as appends do. They share
     * one proposal. The lock guards the state of that proposal.
     */
    public static final class Demand {
        private final MetadataService metadata;
        private final int level;
        private final LongSupplier clockNanos;
        private final Runnable whenAnswered;

        private boolean isRequested;
        private Optional<Outcome.Refused> refusal = Optional.empty();
        private long refusedNanos;

        /**
         * @param whenAnswered retries the waiting requests
         */
        public Demand(
                MetadataService metadata,
                int level,
                LongSupplier clockNanos,
                Runnable whenAnswered) {
            this.metadata = metadata;
            this.level = level;
            this.clockNanos = clockNanos;
            this.whenAnswered = whenAnswered;
        }

        public boolean isMet() {
            return metadata.view().featureLevel() >= level;
        }

        /** Returns the refusal of the last second, which answers further requests too. */
        public synchronized Optional<Outcome.Refused> recentRefusal() {
            long ageMillis = TimeUnit.NANOSECONDS.toMillis(clockNanos.getAsLong() - refusedNanos);
            return ageMillis < RETRY_MILLIS ? refusal : Optional.empty();
        }

        /** Asks for the level, unless a proposal is in flight or has just been refused. */
        public void request() {
            synchronized (this) {
                if (isRequested || recentRefusal().isPresent()) {
                    return;
                }
                isRequested = true;
            }
            var _ = require(metadata, level).thenAccept(this::answered);
        }

        /** After any other failure, the requests ask again when their queue next checks them. */
        private void answered(Outcome outcome) {
            synchronized (this) {
                isRequested = false;
                if (lacksLevel(outcome)) {
                    refusedNanos = clockNanos.getAsLong();
                    refusal = Optional.of((Outcome.Refused) outcome);
                } else if (!outcome.isApplied()) {
                    return;
                }
            }
            whenAnswered.run();
        }
    }

    private record Guarded(MetadataService service) implements MetadataService {

        /** The view may lack an upgrade that another node has just made, so it catches up first. */
        @Override
        public CompletionStage<Outcome> propose(MetadataCommand command) {
            int needed = command.featureLevel();
            if (needed <= view().featureLevel()) {
                return service.propose(command);
            }
            return catchUp()
                    .thenCompose(
                            isUpToDate ->
                                    needed <= view().featureLevel()
                                            ? service.propose(command)
                                            : CompletableFuture.completedStage(
                                                    refusal(needed, isUpToDate)));
        }

        private Outcome refusal(int needed, boolean isUpToDate) {
            return isUpToDate
                    ? new Outcome.Refused(
                            RefusalCode.UPGRADE_REQUIRED,
                            "feature level " + needed,
                            "level %d; run 'walrus cluster upgrade'"
                                    .formatted(view().featureLevel()))
                    : new Outcome.Refused(
                            RefusalCode.NO_LEADER, "a response from the metadata leader", "none");
        }

        @Override
        public ClusterMetadata view() {
            return service.view();
        }

        @Override
        public CompletionStage<Boolean> catchUp() {
            return service.catchUp();
        }

        @Override
        public Subscription onChange(Consumer<ViewChange> listener) {
            return service.onChange(listener);
        }

        @Override
        public CompletionStage<Void> drain() {
            return service.drain();
        }

        @Override
        public CompletionStage<Void> undrain() {
            return service.undrain();
        }
    }
}
