package io.walrus.metadata;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.MetadataCommand.BeginSeal;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.OpenSegmentsCommand.Move;
import io.walrus.metadata.OpenSegmentsCommand.TakeOver;
import io.walrus.metadata.OpenSegmentsCommand.UseSegments;
import io.walrus.metadata.codec.MetadataCodec;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Node 1 leads topic a, and node 2 leads topic b. */
final class OpenSegmentsCommandsTest {
    private ClusterMetadata state = ClusterMetadata.EMPTY;

    @BeforeEach
    void threeNodes() {
        AnyCommands.prologue().forEach(this::apply);
        apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.RECOVERY));
    }

    @Test
    void takeoverBeginsTheSealsOfTheNamedNodeOnly() {
        ClusterMetadata before = state;
        var single = new BeginSeal(new SegmentId("a", 1), 1, Optional.of(Placement.single(3)));

        apply(takeOver(1, 1, 3));

        assertThat(state).isEqualTo(before.apply(single).next());
        assertThat(ViewChange.of(before, takeOver(1, 1, 3), state).topics().orElseThrow())
                .contains("a");
    }

    @Test
    void takeoverSkipsAnotherEpochAndRefusesAnUnknownNode() {
        assertThat(state.apply(takeOver(1, 2, 3)).next().topics()).isEqualTo(state.topics());
        assertThat(state.refusalOf(takeOver(1, 1, 9))).isPresent();
    }

    @Test
    void formerLeaderCannotUseASegmentThatHasMoved() {
        apply(takeOver(2, 1, 3));
        apply(takeOver(1, 1, 2));
        apply(takeOver(2, 3, 1));

        apply(new UseSegments(bothAt(3)));

        assertThat(state.segment(new SegmentId("a", 2)).orElseThrow().isUnused()).isTrue();
        assertThat(state.segment(new SegmentId("b", 2)).orElseThrow().isUnused()).isFalse();
    }

    @Test
    void formatMatchesTheGoldenFile() throws IOException {
        var codec = new MetadataCodec();
        List<Proposal> proposals =
                List.of(
                        new Proposal(new ProposalId(3, "s3", 8), takeOver(1, 1, 3)),
                        new Proposal(new ProposalId(3, "s3", 9), new UseSegments(bothAt(3))));

        try (InputStream file =
                getClass().getResourceAsStream("/format-1/open-segments-level-9.jsonl")) {
            String golden = new String(Objects.requireNonNull(file).readAllBytes(), UTF_8).strip();
            assertThat(new String(codec.encodeProposals(proposals), UTF_8)).isEqualTo(golden);
            assertThat(codec.decodeProposals(golden.getBytes(UTF_8))).isEqualTo(proposals);
        }
    }

    private static TakeOver takeOver(int from, long epoch, int to) {
        return new TakeOver(from, List.of(new Move(Placement.single(to), bothAt(epoch))));
    }

    private static SortedMap<String, Long> bothAt(long epoch) {
        return new TreeMap<>(Map.of("a", epoch, "b", epoch));
    }

    private void apply(MetadataCommand command) {
        state = state.apply(command).next();
    }
}
