package io.walrus.metadata.raft.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Vertx;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Barrier;
import io.walrus.metadata.MetadataCommand.CreateTopic;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.Proposal;
import io.walrus.metadata.ProposalHistory;
import io.walrus.metadata.RefusalCode;
import io.walrus.metadata.raft.Members;
import io.walrus.metadata.raft.storage.StoreIdentity;
import io.walrus.metadata.raft.transport.MemberPort;
import io.walrus.metadata.raft.transport.PortSecurity;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * What becomes of a proposal when the leader answers, does not answer, answers too late, or is not
 * there.
 */
final class ProposerTest {
    private final Vertx vertx = Vertx.vertx();
    private final MemberThreads threads = new MemberThreads(1);
    private final SingleThreadExecutor executor = threads.owner();
    private final PublishedView published = new PublishedView(executor, threads.callbacks());
    private final MemberPort port =
            new MemberPort(
                    vertx,
                    null,
                    new PortSecurity("", Optional.empty()),
                    executor.timer(),
                    threads.work(),
                    100);
    private final List<Proposal> log = new CopyOnWriteArrayList<>();
    private final List<Integer> batchSizes = new CopyOnWriteArrayList<>();
    private volatile String leaderName = "first:1";

    @AfterEach
    void close() throws InterruptedException {
        Members.await(port.close().toCompletionStage());
        threads.close();
        Members.await(vertx.close().toCompletionStage());
    }

    @Test
    void lostReplyIsUnknownAndFoundInTheStateLater() {
        Proposer proposer = proposer(100, proposal -> new CompletableFuture<>());
        Outcome outcome = Members.await(proposer.propose(new Barrier()));
        assertThat(outcome).isInstanceOf(Outcome.Unknown.class);
        assertThat(log).as("sent once, never repeated").hasSize(1);

        Outcome.Unknown unknown = (Outcome.Unknown) outcome;
        assertThat(unknown.detail()).startsWith("the metadata leader has not answered");
        assertThat(published.view().outcomeOf(unknown.id())).isEmpty();
        published.publish(ClusterMetadata.EMPTY.apply(log.get(0)).next());
        assertThat(published.view().outcomeOf(unknown.id())).isPresent();
    }

    @Test
    void whatThisNodesViewDoesNotShowInTimeIsUnknownAndNotApplied() {
        Proposer proposer =
                proposer(
                        100,
                        proposal ->
                                CompletableFuture.completedFuture(
                                        Optional.of(published.view().apply(proposal).outcome())));
        Outcome outcome = Members.await(proposer.propose(new Barrier()));
        assertThat(outcome).isInstanceOf(Outcome.Unknown.class);
        published.publish(ClusterMetadata.EMPTY.apply(log.get(0)).next());
        assertThat(published.view().outcomeOf(((Outcome.Unknown) outcome).id())).isPresent();
    }

    @Test
    void lostLeadershipIsTriedAgainUnderTheSameIdAndHappensOnce() {
        AtomicInteger tries = new AtomicInteger();
        Proposer proposer =
                proposer(
                        5_000,
                        proposal ->
                                tries.incrementAndGet() < 3
                                        ? applied(proposal, Optional.empty())
                                        : applied(proposal));
        Outcome outcome = Members.await(proposer.propose(new Barrier()));
        assertThat(outcome.isApplied()).isTrue();
        assertThat(log.stream().map(Proposal::id).distinct()).hasSize(1);
    }

    @Test
    void proposalThatTheStateShowsIsNotSentAgain() {
        Proposer proposer =
                proposer(
                        5_000,
                        proposal -> {
                            published.publish(published.view().apply(proposal).next());
                            return CompletableFuture.completedFuture(Optional.empty());
                        });
        assertThat(Members.await(proposer.propose(new Barrier())).isApplied()).isTrue();
        assertThat(log).hasSize(1);
    }

    @Test
    void withoutALeaderItIsRefusedAndCertainlyNeverHappens() {
        Proposer proposer = new Proposer(identity(), 100, executor, port, published, new Nowhere());
        Outcome outcome = Members.await(proposer.propose(new Barrier()));
        assertThat(((Outcome.Refused) outcome).code()).isEqualTo(RefusalCode.NO_LEADER);
        assertThat(RefusalCode.NO_LEADER.retryable()).isTrue();
    }

    @Test
    void refusalOfTheLeaderIsFinal() {
        Outcome refused = new Outcome.Refused(RefusalCode.LEASE_HELD, "a", "b");
        Proposer proposer =
                proposer(
                        5_000, proposal -> CompletableFuture.completedFuture(Optional.of(refused)));
        assertThat(Members.await(proposer.propose(new Barrier()))).isEqualTo(refused);
    }

    /** These are refused before the log: an earlier try may be in it all the same. */
    @ParameterizedTest
    @EnumSource(names = {"LEASE_HELD", "NODE_ALIVE", "NODE_TOO_OLD"})
    void whatAnEarlierTryMayHaveBroughtAboutIsNoRefusal(RefusalCode code) {
        Proposer proposer =
                proposer(
                        5_000,
                        proposal -> {
                            if (log.size() == 1) {
                                return CompletableFuture.completedFuture(Optional.empty());
                            }
                            published.publish(published.view().apply(proposal).next());
                            return CompletableFuture.completedFuture(
                                    Optional.of(new Outcome.Refused(code, "a", "b")));
                        });
        assertThat(Members.await(proposer.propose(new Barrier())).isApplied()).isTrue();
    }

    @Test
    void fewerAreInFlightThanTheStateRemembers() {
        List<CompletableFuture<Outcome>> all = new ArrayList<>();
        Proposer proposer = proposer(300, proposal -> new CompletableFuture<>());
        for (int i = 0; i < 1_000; i++) {
            all.add(proposer.propose(new Barrier()));
        }
        Members.await(all.get(0));
        long first = log.get(0).id().sequence();
        assertThat(log.get(Math.min(log.size(), ProposalHistory.OUTCOMES_MAX) - 1).id().sequence())
                .isLessThan(first + ProposalHistory.OUTCOMES_MAX);
        all.forEach(one -> assertThat(Members.await(one).isApplied()).isFalse());
    }

    @Test
    void manyProposalsAllGetTheirOwnOutcome() {
        Proposer proposer = proposer(5_000, this::applied);
        List<CompletableFuture<Outcome>> all = new ArrayList<>();
        for (int i = 0; i < 1_000; i++) {
            all.add(proposer.propose(new Barrier()));
        }
        all.forEach(one -> assertThat(Members.await(one).isApplied()).isTrue());
        assertThat(published.view().version()).isEqualTo(1_000);
        assertThat(batchSizes).as("earlier releases cannot read a batch").containsOnly(1);
    }

    @Test
    void batchWhoseReplyIsLostIsResentAndAppliedOnce() {
        published.publish(
                ClusterMetadata.EMPTY
                        .apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.BATCHES))
                        .next());
        // The leader is ahead of this node's view until the proposals arrive for the second time.
        var leaderState = new AtomicReference<>(published.view());
        Proposer proposer =
                proposer(
                        60_000,
                        proposal -> {
                            boolean isRepeated =
                                    leaderState.get().outcomeOf(proposal.id()).isPresent();
                            ClusterMetadata.Transition step = leaderState.get().apply(proposal);
                            leaderState.set(step.next());
                            if (isRepeated) {
                                published.publish(step.next());
                                return CompletableFuture.completedFuture(
                                        Optional.of(step.outcome()));
                            }
                            return CompletableFuture.completedFuture(Optional.empty());
                        });

        List<CompletableFuture<Outcome>> all =
                Members.await(
                        CompletableFuture.supplyAsync(
                                () ->
                                        IntStream.range(0, 3_000)
                                                .mapToObj(i -> proposer.propose(new Barrier()))
                                                .toList(),
                                executor));

        assertThat(all.stream().map(Members::await))
                .allMatch(Outcome::isApplied)
                .doesNotHaveDuplicates();
        assertThat(log).hasSizeGreaterThan(3_000);
        assertThat(batchSizes).contains(500);
    }

    @Test
    void retrySucceedsAlthoughEachCommitOutlastsTheTimeout() {
        var slowDisk = CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS, executor);
        Proposer proposer =
                proposer(
                        20,
                        proposal ->
                                CompletableFuture.supplyAsync(() -> proposal, slowDisk)
                                        .thenCompose(this::applied));

        Stream<Outcome> outcomes =
                Stream.generate(() -> Members.await(proposer.propose(new Barrier())));

        assertThat(outcomes.limit(50).anyMatch(Outcome::isApplied)).isTrue();
    }

    @Test
    void unansweredProposalIsSentToTheNextLeader() {
        Proposer proposer =
                proposer(
                        60_000,
                        proposal ->
                                log.size() == 1 ? new CompletableFuture<>() : applied(proposal));
        CompletableFuture<Outcome> outcome = proposer.propose(new Barrier());
        Members.eventually(() -> log.size() == 1);

        leaderName = "next:1";

        assertThat(Members.await(outcome).isApplied()).isTrue();
    }

    @Test
    void batchesThatWaitForSlowDisksDoNotHoldBackLaterOnes() {
        var batching = new MetadataCommand.UseFeatureLevel(FeatureLevel.BATCHES);
        published.publish(ClusterMetadata.EMPTY.apply(batching).next());
        Proposer proposer =
                proposer(
                        60_000,
                        proposal ->
                                log.size() <= 4 ? new CompletableFuture<>() : applied(proposal));
        for (int count : List.of(1, 2, 3, 4)) {
            proposer.propose(new Barrier());
            Members.eventually(() -> log.size() == count);
        }

        assertThat(Members.await(proposer.propose(new Barrier())).isApplied()).isTrue();
    }

    @Test
    void commandThatIsTooLongIsRefused() {
        Proposer proposer = proposer(5_000, this::applied);
        MetadataCommand big = new CreateTopic("x".repeat(2 << 20), Placement.single(1));
        Outcome outcome = Members.await(proposer.propose(big));
        assertThat(((Outcome.Refused) outcome).code()).isEqualTo(RefusalCode.TOO_MUCH);
        assertThat(log).isEmpty();
    }

    @Test
    void closingAnswersAllThatWait() {
        Proposer proposer = proposer(60_000, proposal -> new CompletableFuture<>());
        CompletableFuture<Outcome> sent = proposer.propose(new Barrier());
        Members.eventually(() -> log.size() == 1);
        executor.execute(proposer::close);
        assertThat(Members.await(sent)).isInstanceOf(Outcome.Unknown.class);
        Outcome later = Members.await(proposer.propose(new Barrier()));
        assertThat(((Outcome.Refused) later).code()).isEqualTo(RefusalCode.CLOSED);
    }

    private CompletableFuture<Optional<Outcome>> applied(Proposal proposal) {
        ClusterMetadata.Transition step = published.view().apply(proposal);
        published.publish(step.next());
        return CompletableFuture.completedFuture(Optional.of(step.outcome()));
    }

    private CompletableFuture<Optional<Outcome>> applied(
            Proposal proposal, Optional<Outcome> answer) {
        assertThat(proposal).isNotNull();
        return CompletableFuture.completedFuture(answer);
    }

    private Proposer proposer(
            long timeoutMillis,
            java.util.function.Function<Proposal, CompletableFuture<Optional<Outcome>>> leader) {
        return new Proposer(
                identity(),
                timeoutMillis,
                executor,
                port,
                published,
                new Nowhere() {
                    @Override
                    public Optional<String> name() {
                        return Optional.of(leaderName);
                    }

                    @Override
                    public boolean isHere() {
                        return true;
                    }

                    @Override
                    public CompletableFuture<List<Outcome>> accept(List<Proposal> batch) {
                        log.addAll(batch);
                        batchSizes.add(batch.size());
                        List<CompletableFuture<Outcome>> outcomes = new ArrayList<>();
                        for (Proposal proposal : batch) {
                            outcomes.add(
                                    leader.apply(proposal)
                                            .thenApply(
                                                    known ->
                                                            known.orElse(
                                                                    new Outcome.Unknown(
                                                                            proposal.id(),
                                                                            "lost"))));
                        }
                        return CompletableFuture.allOf(outcomes.toArray(CompletableFuture[]::new))
                                .thenApply(
                                        all ->
                                                outcomes.stream()
                                                        .map(CompletableFuture::join)
                                                        .toList());
                    }
                });
    }

    private static StoreIdentity identity() {
        return new StoreIdentity("c", "s", 1, "h:1", StoreIdentity.Stage.MEMBER, 3);
    }

    private static class Nowhere implements Proposer.Leadership {
        @Override
        public Optional<String> name() {
            return Optional.empty();
        }

        @Override
        public boolean isHere() {
            return false;
        }

        @Override
        public CompletableFuture<List<Outcome>> accept(List<Proposal> batch) {
            throw new AssertionError("nobody leads here");
        }
    }
}
