package io.walrus.metadata;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.MetadataCommand.BeginSeal;
import io.walrus.metadata.MetadataCommand.DrainNode;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataCommand.RollOver;
import io.walrus.metadata.MetadataCommand.UseFeatureLevel;
import io.walrus.metadata.codec.MetadataCodec;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class UnusedSegmentsTest {
    private ClusterMetadata state = ClusterMetadata.EMPTY;

    @BeforeEach
    void foundCluster() {
        AnyCommands.prologue().forEach(this::apply);
    }

    @Test
    void repeatedFailoversAddOneSegmentToAnIdleTopic() {
        apply(new UseFeatureLevel(FeatureLevel.BATCHES));
        for (int leader : List.of(2, 3, 1, 2)) {
            long epoch = open().epoch();
            assertThat(failOverTo(leader).isApplied()).isTrue();
            assertThat(open().number()).isEqualTo(2);
            assertThat(open().leaderNode()).isEqualTo(leader);
            assertThat(open().epoch()).isGreaterThan(epoch);
            assertThat(open().isUnused()).isTrue();
        }
    }

    @Test
    void usedSegmentIsSealedAndNotMoved() {
        apply(new UseFeatureLevel(FeatureLevel.BATCHES));
        failOverTo(2);
        assertThat(apply(use()).isApplied()).isTrue();

        failOverTo(3);

        SegmentMetadata second = state.segment(new SegmentId("a", 2)).orElseThrow();
        assertThat(second.state()).isEqualTo(SegmentState.SEALING);
        assertThat(second.leaderNode()).isEqualTo(2);
    }

    @Test
    void formerLeaderCannotUseAMovedSegment() {
        apply(new UseFeatureLevel(FeatureLevel.BATCHES));
        failOverTo(2);
        UseSegment late = use();
        failOverTo(3);

        assertThat(((Outcome.Refused) apply(late)).code()).isEqualTo(RefusalCode.STALE_EPOCH);
        assertThat(open().isUnused()).isTrue();
    }

    @Test
    void rolloverOpensAUsedSegmentUnlessTheTopicIsIdleOrItsLeaderDrains() {
        apply(new UseFeatureLevel(FeatureLevel.BATCHES));
        rollOver(5, 2);
        assertThat(open().isUnused()).isFalse();
        rollOver(0, 3);
        assertThat(open().isUnused()).isTrue();
        apply(use());
        apply(new DrainNode(3, "s3", 1));
        rollOver(5, 1);
        assertThat(open().isUnused()).isTrue();
    }

    @Test
    void earlierLevelsHaveNoUnusedSegments() {
        failOverTo(2);
        assertThat(open().isUnused()).isFalse();
        // Refusals quote this text, so it must be the same as in ee2936d.
        assertThat(open())
                .hasToString(
                        "SegmentMetadata[number=2, baseOffset=OptionalLong.empty, state=OPEN, epoch=3, leaderNode=2, leaderStore=s2, leaderBoot=1, replicas=[2], count=OptionalLong.empty, stores=[]]");
    }

    @Test
    void commandAndStateKeepTheirFormat() throws IOException {
        apply(new UseFeatureLevel(FeatureLevel.BATCHES));
        failOverTo(2);
        var proposal = new Proposal(new ProposalId(2, "s2", 9), use());
        var codec = new MetadataCodec();
        try (InputStream golden =
                getClass().getResourceAsStream("/format-1/unused-level-7.jsonl")) {
            List<String> lines = new String(golden.readAllBytes(), UTF_8).lines().toList();
            assertThat(lines)
                    .containsExactly(
                            new String(codec.encodeProposal(proposal), UTF_8),
                            new String(codec.encodeState(state), UTF_8));
            assertThat(codec.decodeProposal(lines.get(0).getBytes(UTF_8))).isEqualTo(proposal);
            assertThat(codec.decodeState(lines.get(1).getBytes(UTF_8))).isEqualTo(state);
        }
    }

    private Outcome failOverTo(int leader) {
        return apply(new BeginSeal(id(), open().epoch(), Optional.of(Placement.single(leader))));
    }

    private void rollOver(long count, int leader) {
        var command =
                new RollOver(
                        id(),
                        open().epoch(),
                        open().leaderStore(),
                        count,
                        CursorPosition.START,
                        Placement.single(leader));
        assertThat(apply(command).isApplied()).isTrue();
    }

    private UseSegment use() {
        return new UseSegment(id(), open().epoch());
    }

    private SegmentId id() {
        return new SegmentId("a", open().number());
    }

    private SegmentMetadata open() {
        return AnyCommands.openOf(state, "a").orElseThrow();
    }

    private Outcome apply(MetadataCommand command) {
        ClusterMetadata.Transition step = state.apply(command);
        state = step.next();
        return step.outcome();
    }
}
