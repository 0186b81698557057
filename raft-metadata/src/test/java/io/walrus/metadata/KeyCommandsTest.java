package io.walrus.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.internal.InternalCommands.DropKeyIndex;
import io.walrus.metadata.internal.InternalCommands.KeepKeyIndex;
import io.walrus.metadata.internal.InternalCommands.RecordGrowth;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The ends at which a topic grew, and the state of its key index. */
final class KeyCommandsTest {
    private static final String TOPIC = "orders";

    private ClusterMetadata state = ClusterMetadata.EMPTY;
    private long id;

    @BeforeEach
    void oneTopic() {
        apply(new MetadataCommand.FoundCluster("c", 1, 1));
        apply(new MetadataCommand.RegisterNode(new NodeMetadata(1, "h:1", "h", 1, "s1", 1), ""));
        apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.RESILIENCE));
        apply(new MetadataCommand.CreateTopic(TOPIC, Placement.single(1)));
        id = state.version();
    }

    @Test
    void growthBeforeTheUpgradeIsNotRecorded() {
        apply(growth(1, 2));
        upgrade();
        apply(new RecordGrowth(TOPIC, id, 2, 5));

        assertThat(keys()).isEqualTo(KeyMetadata.NONE);
    }

    @Test
    void firstEndOfAGrowthStays() {
        upgrade();
        apply(growth(1, 2));
        assertThat(keys().pendingGrowth()).hasValue(2);

        apply(new RecordGrowth(TOPIC, id, 2, 5));
        apply(new RecordGrowth(TOPIC, id, 2, 9));
        assertThat(keys().growthEnds()).isEqualTo(Map.of(2, 5L));
    }

    @Test
    void endCoversOnlyTheGrowthsThatItsLeaderKnew() {
        upgrade();
        apply(growth(1, 2));
        apply(growth(2, 4));
        apply(new RecordGrowth(TOPIC, id, 2, 5));
        assertThat(keys().growthEnds()).isEqualTo(Map.of(2, 5L, 3, KeyMetadata.PENDING));

        apply(new RecordGrowth(TOPIC, id, 4, 5));
        assertThat(keys().growthEnds()).isEqualTo(Map.of(2, 5L));
    }

    @Test
    void loadsFromBeforeADropDoNotBringTheIndexBack() {
        upgrade();
        apply(new KeepKeyIndex(TOPIC, id, 0));
        apply(new DropKeyIndex(TOPIC, id, 0));
        apply(new KeepKeyIndex(TOPIC, id, 0));
        assertThat(keys().isIndexed()).isFalse();

        apply(new KeepKeyIndex(TOPIC, id, 1));
        apply(new DropKeyIndex(TOPIC, id, 0));
        assertThat(keys().isIndexed()).isTrue();
    }

    @Test
    void formatsStayTheSame() throws IOException {
        upgrade();
        GoldenCommands.assertMatch(
                "keys-level-13.jsonl",
                state,
                List.of(
                        growth(1, 2),
                        new RecordGrowth(TOPIC, id, 2, 5),
                        growth(2, 3),
                        new DropKeyIndex(TOPIC, id, 0),
                        new KeepKeyIndex(TOPIC, id, 1)));
    }

    private MetadataCommand growth(int from, int to) {
        return new PartitionCommand.AddPartitions(
                TOPIC, id, from, Collections.nCopies(to - from, Placement.single(1)));
    }

    private KeyMetadata keys() {
        return state.topic(TOPIC).orElseThrow().keys();
    }

    private void upgrade() {
        apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.INTEGRITY));
    }

    private void apply(MetadataCommand command) {
        state = GoldenCommands.applied(state, command);
    }
}
