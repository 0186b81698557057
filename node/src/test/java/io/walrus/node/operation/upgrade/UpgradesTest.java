package io.walrus.node.operation.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeTraits;
import io.walrus.metadata.OperationsCommand;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.RefusalCode;
import io.walrus.metadata.RestoreCommand;
import io.walrus.metadata.ViewChange;
import io.walrus.node.segment.Refusals;
import io.walrus.protocol.ErrorCode;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class UpgradesTest {
    private static final MetadataCommand TRAITS =
            new OperationsCommand.SetNodeTraits(1, "store", 1, NodeTraits.NONE);
    private static final MetadataCommand ABORT = new RestoreCommand.AbortRestore("backup");

    private final SlowMetadata metadata = new SlowMetadata();
    private final MetadataService guarded = Upgrades.guard(metadata);
    private long nanos;
    private int flushes;
    private final Upgrades.Demand demand =
            new Upgrades.Demand(guarded, FeatureLevel.RECORDS, () -> nanos, () -> flushes++);

    @Test
    void ordinaryProposalAboveTheLevelNeverReachesTheCluster() {
        assertThat(guarded.propose(TRAITS))
                .isCompletedWithValue(
                        new Outcome.Refused(
                                RefusalCode.UPGRADE_REQUIRED,
                                "feature level 8",
                                "level 1; run 'walrus cluster upgrade'"));
        assertThat(metadata.proposals).isZero();
    }

    @Test
    void requestRaisesTheLevelOnlyAsFarAsAReleaseDid() {
        assertThat(Upgrades.propose(guarded, ABORT))
                .isCompletedWithValueMatching(Upgrades::lacksLevel);
        assertThat(Upgrades.require(metadata, FeatureLevel.RECOVERY))
                .isCompletedWithValueMatching(Upgrades::lacksLevel);
        assertThat(metadata.proposals).isZero();

        var _ = Upgrades.propose(guarded, TRAITS);
        assertThat(metadata.proposed).isEqualTo(TRAITS);
    }

    @Test
    void upgradeOnAnotherNodeCountsBeforeThisViewShowsIt() {
        metadata.committed =
                metadata.view
                        .apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.RECOVERY))
                        .next();
        var _ = Upgrades.propose(guarded, ABORT);
        assertThat(metadata.proposed).isEqualTo(ABORT);
    }

    @Test
    void operatorRaisesTheLevelToTheNewestAndNeverLowersIt() {
        CompletionStage<Void> upgraded = Upgrades.upgrade(guarded, FeatureLevel.NEWEST);
        metadata.apply();
        assertThat(upgraded).isCompleted();
        assertThat(guarded.view().featureLevel()).isEqualTo(FeatureLevel.NEWEST);

        assertThat(Upgrades.upgrade(guarded, 2)).isCompleted();
        assertThat(
                        Upgrades.upgrade(guarded, FeatureLevel.NEWEST + 1)
                                .handle((done, failure) -> Refusals.from(failure).code()))
                .isCompletedWithValue(ErrorCode.BAD_REQUEST);
        assertThat(metadata.proposals).isOne();
    }

    @Test
    void demandIsRefusedWhileAMemberIsTooOldAndMetAfterItsUpgrade() {
        demand.request();
        demand.request();
        assertThat(metadata.proposals).isOne();
        var tooOld =
                new Outcome.Refused(RefusalCode.NODE_TOO_OLD, "level 6", "node 2, which is old");
        metadata.answer.complete(tooOld);
        assertThat(flushes).isOne();
        assertThat(demand.recentRefusal()).contains(tooOld);

        nanos += TimeUnit.SECONDS.toNanos(1);
        assertThat(demand.recentRefusal()).isEmpty();
        demand.request();
        metadata.apply();
        assertThat(flushes).isEqualTo(2);
        assertThat(demand.isMet()).isTrue();
    }

    @Test
    void demandKeepsWaitingWhileTheMetadataHasNoLeader() {
        demand.request();
        metadata.answer.complete(new Outcome.Refused(RefusalCode.NO_LEADER, "a leader", "none"));
        assertThat(flushes).as("a flush would ask again at once, without end").isZero();
        demand.request();
        assertThat(metadata.proposals).isEqualTo(2);
    }

    /** Leaves the answer to each proposal to the test. */
    private static final class SlowMetadata implements MetadataService {
        private MetadataCommand proposed = new MetadataCommand.FoundCluster("cluster", 1, 1);
        private ClusterMetadata view = ClusterMetadata.EMPTY.apply(proposed).next();
        private CompletableFuture<Outcome> answer = new CompletableFuture<>();
        private ClusterMetadata committed = view;
        private int proposals;

        void apply() {
            committed = view.apply(proposed).next();
            view = committed;
            answer.complete(new Outcome.Applied(view.version(), true));
        }

        @Override
        public ClusterMetadata view() {
            return view;
        }

        @Override
        public CompletionStage<Outcome> propose(MetadataCommand command) {
            proposals++;
            proposed = command;
            answer = new CompletableFuture<>();
            return answer;
        }

        @Override
        public CompletionStage<Boolean> catchUp() {
            view = committed;
            return CompletableFuture.completedStage(true);
        }

        @Override
        public Subscription onChange(Consumer<ViewChange> listener) {
            return () -> {};
        }
    }
}
