package io.walrus.metadata.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.metadata.AnyCommands;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.Proposal;
import io.walrus.metadata.ProposalId;
import io.walrus.metadata.RefusalCode;
import io.walrus.metadata.Replica;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentSize;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.zip.GZIPInputStream;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class MetadataCodecTest {
    private final MetadataCodec codec = new MetadataCodec();

    @Provide
    Arbitrary<List<MetadataCommand>> commands() {
        return AnyCommands.lists();
    }

    @Property(tries = 80)
    void proposalsAndStatesComeBackEqual(@ForAll("commands") List<MetadataCommand> commands) {
        ClusterMetadata state = ClusterMetadata.EMPTY;
        for (MetadataCommand command : AnyCommands.prologue()) {
            state = state.apply(command).next();
        }
        long sequence = 1;
        for (MetadataCommand command : commands) {
            Proposal proposal = new Proposal(new ProposalId(1, "s1", sequence++), command);
            assertThat(codec.decodeProposal(codec.encodeProposal(proposal))).isEqualTo(proposal);
            ClusterMetadata.Transition step = state.apply(proposal);
            assertThat(codec.decodeOutcome(codec.encodeOutcome(step.outcome())))
                    .isEqualTo(step.outcome());
            state = step.next();
        }
        ClusterMetadata back = codec.decodeState(codec.encodeState(state));
        assertThat(back).isEqualTo(state);
        assertThat(codec.hash(back)).isEqualTo(codec.hash(state));
    }

    @Test
    void differentStatesHaveDifferentHashes() {
        ClusterMetadata founded =
                ClusterMetadata.EMPTY.apply(new MetadataCommand.FoundCluster("a", 1, 1)).next();
        assertThat(codec.hash(founded)).isNotEqualTo(codec.hash(ClusterMetadata.EMPTY));
    }

    @Test
    void unknownOutcomeComesBackEqual() {
        Outcome unknown = new Outcome.Unknown(new ProposalId(1, "s", 9), "time-out");
        assertThat(codec.decodeOutcome(codec.encodeOutcome(unknown))).isEqualTo(unknown);
        Outcome refused = new Outcome.Refused(RefusalCode.STALE_EPOCH, "1", "2");
        assertThat(codec.decodeOutcome(codec.encodeOutcome(refused))).isEqualTo(refused);
    }

    @Test
    void commandOfLevel5KeepsItsFormat() throws IOException {
        var restore =
                new Proposal(
                        new ProposalId(2, "s2", 9),
                        new MetadataCommand.RestoreSegment(
                                new SegmentId("orders", 3), 12, new Replica(2, "s2")));
        try (InputStream golden =
                getClass().getResourceAsStream("/format-1/proposal-level-5.json")) {
            byte[] bytes = golden.readAllBytes();
            assertThat(codec.decodeProposal(bytes)).isEqualTo(restore);
            assertThat(codec.encodeProposal(restore)).isEqualTo(bytes);
        }
    }

    @Test
    void entryWithSeveralProposalsKeepsItsFormat() throws IOException {
        var node = new NodeMetadata(3, "h:3", "h", 8080, "s3", 1);
        List<Proposal> proposals =
                List.of(
                        new Proposal(
                                new ProposalId(2, "s2", 9),
                                new MetadataCommand.CreateTopic(
                                        "a\nb", MetadataCommand.Placement.single(1))),
                        new Proposal(
                                new ProposalId(2, "s2", 10),
                                new MetadataCommand.RegisterNode(node, "")));
        try (InputStream golden = getClass().getResourceAsStream("/format-1/batch-level-7.jsonl")) {
            byte[] bytes = golden.readAllBytes();
            assertThat(codec.encodeProposals(proposals)).isEqualTo(bytes);
            assertThat(codec.decodeProposals(bytes)).isEqualTo(proposals);
            assertThat(codec.registrationsIn(bytes)).containsExactly(node);
        }
        assertThat(codec.encodeProposals(proposals.subList(0, 1)))
                .isEqualTo(codec.encodeProposal(proposals.get(0)));
    }

    @Test
    void topicWithAMissingOrUnknownFieldIsRefused() throws IOException {
        try (InputStream released =
                getClass().getResourceAsStream("/format-1/state-level-4.json")) {
            String json = new String(released.readAllBytes(), StandardCharsets.UTF_8);
            byte[] missing =
                    json.replaceFirst("\"epoch\":\\d+,", "").getBytes(StandardCharsets.UTF_8);
            byte[] unknown =
                    json.replaceFirst("\"epoch\"", "\"era\"").getBytes(StandardCharsets.UTF_8);
            assertThatThrownBy(() -> codec.decodeState(missing))
                    .hasMessageContaining("expected the field epoch");
            assertThatThrownBy(() -> codec.decodeState(unknown))
                    .hasMessageContaining("unknown field era");
        }
    }

    @Test
    void sealWithASizeKeepsItsFormatInTheLogAndInSnapshots() throws IOException {
        ClusterMetadata state = ClusterMetadata.EMPTY;
        for (MetadataCommand command :
                List.of(
                        new MetadataCommand.FoundCluster("c", 1, 1),
                        new MetadataCommand.RegisterNode(
                                new NodeMetadata(1, "h:1", "h", 8080, "s1", 1), ""),
                        new MetadataCommand.CreateTopic(
                                "orders", MetadataCommand.Placement.single(1)))) {
            state = state.apply(command).next();
        }
        var segment = new SegmentId("orders", 1);
        var size = new SegmentSize(3, 400, 1_000, 2_000);
        var seal =
                new Proposal(
                        new ProposalId(1, "s1", 9),
                        new MetadataCommand.SealWithSize(
                                new MetadataCommand.RollOver(
                                        segment,
                                        1,
                                        "s1",
                                        3,
                                        CursorPosition.START,
                                        MetadataCommand.Placement.single(1)),
                                segment,
                                size));
        var level =
                new Proposal(new ProposalId(1, "s1", 8), new MetadataCommand.UseFeatureLevel(5));
        state = state.apply(level).next().apply(seal).next();
        assertThat(state.segment(segment).orElseThrow().size()).contains(size);

        try (InputStream golden = getClass().getResourceAsStream("/format-1/sizes-level-5.jsonl")) {
            List<byte[]> lines =
                    new String(golden.readAllBytes(), StandardCharsets.UTF_8)
                            .lines()
                            .map(line -> line.getBytes(StandardCharsets.UTF_8))
                            .toList();
            assertThat(lines)
                    .containsExactly(
                            codec.encodeProposal(level),
                            codec.encodeProposal(seal),
                            codec.encodeState(state));
            assertThat(codec.decodeProposal(lines.get(0))).isEqualTo(level);
            assertThat(codec.decodeProposal(lines.get(1))).isEqualTo(seal);
            assertThat(codec.decodeState(lines.get(2))).isEqualTo(state);
        }
    }

    @Test
    void releasedFormatStaysReadable() throws IOException {
        try (InputStream released = getClass().getResourceAsStream("/format-1/state.json")) {
            ClusterMetadata state = codec.decodeState(released.readAllBytes());
            assertThat(state.clusterId()).isEqualTo("c");
            assertThat(state.topic("a").orElseThrow().segments()).hasSize(3);
            assertThat(state.topic("a").orElseThrow().sealedCounts()).containsEntry(1, 3L);
            assertThat(codec.decodeState(codec.encodeState(state))).isEqualTo(state);
        }
    }

    /** Nodes compare hashes of these bytes, so every release must write the same ones. */
    @Test
    void snapshotWithReplicasRetentionAndGroupsIsWrittenAsReleased() throws IOException {
        try (InputStream released =
                getClass().getResourceAsStream("/format-1/state-level-4.json")) {
            byte[] before = released.readAllBytes();
            ClusterMetadata state = codec.decodeState(before);
            assertThat(state.featureLevel()).isEqualTo(4);
            assertThat(state.topic("events").orElseThrow().segments())
                    .allSatisfy(segment -> assertThat(segment.replicas()).hasSize(3));
            assertThat(codec.encodeState(state))
                    .asString(StandardCharsets.UTF_8)
                    .isEqualTo(new String(before, StandardCharsets.UTF_8));
        }
    }

    @ParameterizedTest
    @CsvSource({"0.2.0, 8", "0.3.0, 9", "0.4.0, 10", "0.5.0, 11", "0.6.0, 12"})
    void snapshotThatUsesAllFeaturesOfAReleaseIsWrittenAsReleased(String release, int level)
            throws IOException {
        try (InputStream released =
                new GZIPInputStream(
                        getClass()
                                .getResourceAsStream("/format-1/state-" + release + ".json.gz"))) {
            byte[] before = released.readAllBytes();
            ClusterMetadata state = codec.decodeState(before);
            assertThat(state.featureLevel()).isEqualTo(level);
            assertThat(codec.encodeState(state)).isEqualTo(before);
        }
    }

    /** The hash is taken of these bytes, and compared with a state that came by an old snapshot. */
    @Test
    void stateInWhichNobodyDrainsIsWrittenAsBeforeThereWasDraining() {
        ClusterMetadata state = ClusterMetadata.EMPTY;
        for (MetadataCommand command : AnyCommands.prologue()) {
            state = state.apply(command).next();
        }
        assertThat(new String(codec.encodeState(state), StandardCharsets.UTF_8))
                .doesNotContain("draining");
        ClusterMetadata drained = state.apply(new MetadataCommand.DrainNode(2, "s2", 1)).next();
        assertThat(new String(codec.encodeState(drained), StandardCharsets.UTF_8))
                .contains("\"draining\":[2]");
        assertThat(codec.decodeState(codec.encodeState(drained))).isEqualTo(drained);
    }

    /** So the first release can read it again, as long as nothing newer was used. */
    @Test
    void whatTheFirstReleaseUnderstandsIsWrittenAsItWroteIt() throws IOException {
        try (InputStream released = getClass().getResourceAsStream("/format-1/state.json")) {
            byte[] before = released.readAllBytes();
            ClusterMetadata state = codec.decodeState(before);
            assertThat(state.featureLevel()).isEqualTo(FeatureLevel.FIRST);
            assertThat(new String(codec.encodeState(state), StandardCharsets.UTF_8))
                    .doesNotContain("featureLevel", "raftName");
        }
    }

    @Test
    void movedNodeRaisesTheLevelAndKeepsItsName() {
        NodeMetadata moved = new NodeMetadata(2, "new:1", "h", 1, "s2", 2, "old:1");
        var command = new MetadataCommand.RegisterNode(moved, "");
        Proposal proposal = new Proposal(new ProposalId(2, "s2", 1), command);
        assertThat(codec.decodeProposal(codec.encodeProposal(proposal))).isEqualTo(proposal);
        ClusterMetadata state =
                ClusterMetadata.EMPTY
                        .apply(new MetadataCommand.FoundCluster("a", 1, 1))
                        .next()
                        .apply(proposal)
                        .next();
        assertThat(state.featureLevel()).isEqualTo(2);
        assertThat(codec.decodeState(codec.encodeState(state))).isEqualTo(state);
    }

    @Test
    void stateOfANewerReleaseIsRefusedWithWhatToDo() {
        String json =
                new String(codec.encodeState(ClusterMetadata.EMPTY), StandardCharsets.UTF_8)
                        .replace("\"epochFloor\"", "\"featureLevel\":99,\"epochFloor\"");
        assertThatThrownBy(() -> codec.decodeState(json.getBytes(StandardCharsets.UTF_8)))
                .hasMessageContaining("start a newer release");
    }

    @Test
    void anotherVersionIsRefusedLoudly() {
        assertRefused(
                "{\"v\":2,\"outcome\":{\"type\":\"applied\",\"version\":1,\"changed\":true}}",
                "version");
        assertRefused(
                "{\"outcome\":{\"type\":\"applied\",\"version\":1,\"changed\":true}}",
                "found none");
    }

    @Test
    void unknownTypesFieldsAndDamageAreRefused() {
        assertRefused("{\"v\":1,\"outcome\":{\"type\":\"maybe\"}}", "maybe");
        assertRefused(
                "{\"v\":1,\"outcome\":{\"type\":\"applied\",\"version\":1,\"changed\":true,\"x\":1}}",
                "x");
        assertRefused("{\"v\":1,\"outcome\":{\"type\":\"applied\",\"version\":1}}", "changed");
        assertRefused("{\"v\":1,\"outcome\":{\"type\":\"appl", "cannot read");
        assertRefused("", "version");
        assertRefused("{\"v\":1,\"state\":{}}", "expected a outcome");
    }

    private void assertRefused(String json, String says) {
        assertThatThrownBy(() -> codec.decodeOutcome(json.getBytes(StandardCharsets.UTF_8)))
                .isInstanceOf(MetadataFormatException.class)
                .hasMessageContaining(says);
    }
}
