package io.walrus.node.append;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.RefusalCode;
import io.walrus.metadata.ViewChange;
import io.walrus.protocol.ErrorCode;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class RecordsLevelTest {

    private final SlowMetadata metadata = new SlowMetadata();
    private long nanos;
    private int flushes;
    private final RecordsLevel level = new RecordsLevel(metadata, () -> nanos, () -> flushes++);

    @Test
    void recordsAreRefusedWhileAMemberIsTooOldAndAdmittedAfterItsUpgrade() {
        startWaiting();
        startWaiting();
        assertThat(metadata.proposals).isOne();
        metadata.answer.complete(
                new Outcome.Refused(RefusalCode.NODE_TOO_OLD, "level 6", "node 2, which is old"));
        assertThat(flushes).isOne();
        assertThat(level.admit())
                .isEqualTo(
                        Admission.refused(
                                ErrorCode.UNSUPPORTED,
                                "records need feature level 6 on every member, but the cluster has node 2, which is old; nothing was stored"));

        nanos += TimeUnit.SECONDS.toNanos(1);
        startWaiting();
        metadata.view = metadata.view.apply(metadata.proposed).next();
        metadata.answer.complete(new Outcome.Applied(metadata.view.version(), true));
        assertThat(flushes).isEqualTo(2);
        assertThat(level.admit()).isEqualTo(Admission.GRANTED);
    }

    @Test
    void recordsKeepWaitingWhileTheMetadataHasNoLeader() {
        startWaiting();
        metadata.answer.complete(new Outcome.Refused(RefusalCode.NO_LEADER, "a leader", "none"));
        assertThat(flushes).as("a flush would ask again at once, without end").isZero();
        startWaiting();
        assertThat(metadata.proposals).isEqualTo(2);
    }

    private void startWaiting() {
        assertThat(level.admit())
                .isInstanceOfSatisfying(Admission.Later.class, later -> later.start().run());
    }

    /** Leaves the answer to each proposal to the test. */
    private static final class SlowMetadata implements MetadataService {
        private MetadataCommand proposed = new MetadataCommand.FoundCluster("cluster", 1, 1);
        private ClusterMetadata view = ClusterMetadata.EMPTY.apply(proposed).next();
        private CompletableFuture<Outcome> answer = new CompletableFuture<>();
        private int proposals;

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
            return CompletableFuture.completedStage(true);
        }

        @Override
        public Subscription onChange(Consumer<ViewChange> listener) {
            return () -> {};
        }
    }
}
