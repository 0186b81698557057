package io.walrus.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.MetadataCommand.BeginSeal;
import io.walrus.metadata.MetadataCommand.CompleteSeal;
import io.walrus.metadata.MetadataCommand.CreateTopic;
import io.walrus.metadata.MetadataCommand.ExpelNode;
import io.walrus.metadata.MetadataCommand.FoundCluster;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataCommand.RegisterNode;
import io.walrus.metadata.MetadataCommand.RemoveNode;
import io.walrus.metadata.MetadataCommand.RestoreSegment;
import io.walrus.metadata.MetadataCommand.RollOver;
import io.walrus.metadata.MetadataCommand.UseFeatureLevel;
import io.walrus.metadata.codec.MetadataCodec;
import io.walrus.metadata.internal.InternalCommands.GiveUpTail;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class LossCommandsTest {
    private static final SegmentId FIRST = new SegmentId("a", 1);
    private static final Optional<Placement> ON_TWO = Optional.of(Placement.single(2));
    private static final MetadataCommand LEVEL = new UseFeatureLevel(FeatureLevel.RECOVERY);

    private ClusterMetadata state = ClusterMetadata.EMPTY;

    @BeforeEach
    void foundCluster() {
        apply(new FoundCluster("c", 1, 1), join(1, "s1", ""), join(2, "s2", ""), join(3, "s3", ""));
    }

    @Test
    void replacedStoreLeavesItsSegmentMissingUntilItIsGivenUp() {
        sealOnNodeOne();
        apply(LEVEL, join(1, "new", "s1"));
        assertThat(first().isMissing(state)).isTrue();
        assertThat(first().isGivenUp()).isFalse();

        apply(giveUp(FIRST, true));

        assertThat(first().isMissing(state)).isFalse();
        assertThat(first().isLost(state)).isTrue();
        assertThat(first().loss()).isEqualTo(Loss.SKIPPED);
        assertThat(topic().lastSegment().baseOffset()).hasValue(7);
        assertThat(topic().missedBetween(new CursorPosition(1, 2), new CursorPosition(2, 0)))
                .isEqualTo(5);
    }

    @Test
    void segmentThatIsAvailableIsNotGivenUp() {
        sealOnNodeOne();

        apply(giveUp(FIRST, true));

        assertThat(first().loss()).isEqualTo(Loss.NONE);
    }

    @Test
    void storeThatReturnsCannotChangeTheCountOfAGivenUpSegment() {
        interruptOnNodeOne();
        apply(LEVEL, new ExpelNode(1, "s1"), join(1, "s1", ""));

        assertThat(
                        state.refusalOf(
                                new CompleteSeal(FIRST, 2, "s1", 7, CursorPosition.START, ON_TWO)))
                .isPresent();
        assertThat(first().loss()).isEqualTo(Loss.GIVEN_UP);
        assertThat(topic().lastSegment().baseOffset()).hasValue(0);
    }

    @Test
    void removalBelowTheLevelRecordsNothing() {
        interruptOnNodeOne();
        SegmentMetadata before = first();

        apply(new ExpelNode(1, "s1"));

        assertThat(first()).isEqualTo(before);
        assertThat(first().isMissing(state)).isTrue();
    }

    @Test
    void removalOfAReplacementDoesNotGiveUpTheEarlierStore() {
        sealOnNodeOne();

        apply(LEVEL, join(1, "new", "s1"), new RemoveNode(1, "new"));

        assertThat(first().isMissing(state)).isTrue();
    }

    @Test
    void restoredSegmentNeedsANewDecisionWhenItIsMissingAgain() {
        sealOnNodeOne();
        apply(LEVEL, new RemoveNode(1, "s1"), join(1, "s1", ""));
        assertThat(first().isGivenUp()).isTrue();

        apply(new RestoreSegment(FIRST, topic().id(), new Replica(1, "s1")));
        assertThat(first().isLost(state)).isFalse();

        apply(join(1, "new", "s1"));
        assertThat(first().isMissing(state)).isTrue();
    }

    @Test
    void remainingReplicaMaySealWhicheverNodesJoin() {
        apply(
                new CreateTopic("a", new Placement(1, List.of(1, 2, 3))),
                join(1, "n1", "s1"),
                join(2, "n2", "s2"));
        assertThat(first().isMissing(state)).isTrue();

        apply(giveUp(FIRST, true), new BeginSeal(FIRST, 1, ON_TWO));

        assertThat(first().loss()).isEqualTo(Loss.TAIL);
        assertThat(first().isLost(state)).isFalse();
        assertThat(first().holders(state)).containsExactly(3);
    }

    @Test
    void givingUpTheOpenSegmentOpensTheNext() {
        apply(new CreateTopic("a", Placement.single(1)), join(1, "new", "s1"));

        apply(giveUp(FIRST, true));

        assertThat(first().count()).hasValue(0);
        assertThat(topic().openSegment().orElseThrow().baseOffset()).hasValue(0);
    }

    @Test
    void formatMatchesTheGoldenFile() throws IOException {
        sealOnNodeOne();
        apply(
                new CreateTopic("b", Placement.single(1)),
                new CreateTopic("c", new Placement(1, List.of(1, 2, 3))),
                join(1, "n1", "s1"),
                join(2, "n2", "s2"));
        var proposal = new Proposal(new ProposalId(3, "s3", 9), giveUp(FIRST, false));
        apply(
                proposal.command(),
                giveUp(new SegmentId("b", 1), true),
                giveUp(new SegmentId("c", 1), true));
        var codec = new MetadataCodec();

        try (InputStream file = getClass().getResourceAsStream("/format-1/losses-level-9.jsonl")) {
            List<byte[]> lines =
                    new String(Objects.requireNonNull(file).readAllBytes(), StandardCharsets.UTF_8)
                            .lines()
                            .map(line -> line.getBytes(StandardCharsets.UTF_8))
                            .toList();
            assertThat(codec.encodeProposal(proposal)).isEqualTo(lines.get(0));
            assertThat(codec.decodeProposal(lines.get(0))).isEqualTo(proposal);
            assertThat(codec.encodeState(state)).isEqualTo(lines.get(1));
            assertThat(codec.decodeState(lines.get(1))).isEqualTo(state);
        }
    }

    @Test
    void tailIsGivenUpOnlyWhileTheSegmentIsSealing() {
        apply(new UseFeatureLevel(FeatureLevel.INTEGRITY));
        interruptOnNodeOne();
        var second = new SegmentId("a", 2);

        apply(new GiveUpTail(FIRST, topic().id()), new GiveUpTail(second, topic().id()));

        assertThat(first().loss()).isEqualTo(Loss.TAIL);
        assertThat(topic().lastSegment().loss()).isEqualTo(Loss.NONE);
        assertThat(state.refusalOf(new GiveUpTail(FIRST, topic().id() + 1))).isPresent();
    }

    @Test
    void givingUpATailKeepsItsStoredForm() throws IOException {
        var proposal = new Proposal(new ProposalId(1, "s1", 2), new GiveUpTail(FIRST, 5));
        var codec = new MetadataCodec();

        try (InputStream file =
                getClass().getResourceAsStream("/format-1/give-up-tail-level-13.json")) {
            byte[] stored =
                    new String(Objects.requireNonNull(file).readAllBytes(), StandardCharsets.UTF_8)
                            .strip()
                            .getBytes(StandardCharsets.UTF_8);
            assertThat(codec.encodeProposal(proposal)).isEqualTo(stored);
            assertThat(codec.decodeProposal(stored)).isEqualTo(proposal);
        }
    }

    private void sealOnNodeOne() {
        apply(
                new CreateTopic("a", Placement.single(1)),
                new RollOver(FIRST, 1, "s1", 7, CursorPosition.START, Placement.single(2)));
    }

    private void interruptOnNodeOne() {
        apply(new CreateTopic("a", Placement.single(1)), new BeginSeal(FIRST, 1, ON_TWO));
    }

    private GiveUpSegment giveUp(SegmentId segment, boolean isSkipped) {
        return new GiveUpSegment(
                segment, state.topic(segment.topic()).orElseThrow().id(), isSkipped);
    }

    private static MetadataCommand join(int id, String store, String replaced) {
        return new RegisterNode(new NodeMetadata(id, "h:" + id, "h", 8080, store, 1), replaced);
    }

    private TopicMetadata topic() {
        return state.topic("a").orElseThrow();
    }

    private SegmentMetadata first() {
        return topic().firstSegment();
    }

    private void apply(MetadataCommand... commands) {
        for (MetadataCommand command : commands) {
            assertThat(state.refusalOf(command)).isEmpty();
            state = state.apply(command).next();
        }
    }
}
