package io.walrus.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.TieringCommand.CheckpointCatalog;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class CatalogCheckpointTest {
    private final TieredState state = new TieredState();

    @BeforeEach
    void sealThreeSegments() {
        for (int i = 0; i < 3; i++) {
            state.apply(state.roll("a", 1));
        }
    }

    @Test
    void earlierUploadsAreUnlistedFromTheUpgradeUntilTheirCheckpoint() throws IOException {
        upload(1, "o/1");
        assertThat(unlisted()).isEmpty();
        upgrade();
        assertThat(unlisted()).containsExactly(1);

        GoldenCommands.assertMatch("catalogs-level-12.jsonl", state.view, List.of(listing("o/1")));
        state.apply(listing("o/1"));

        assertThat(unlisted()).isEmpty();
    }

    @Test
    void delayedCheckpointCoversNeitherALateUploadNorARepeatedOne() {
        upgrade();
        upload(1, "o/1");
        upload(3, "o/3");
        state.apply(listing("o/1", "o/3"));
        assertThat(unlisted()).isEmpty();

        upload(2, "o/2");
        state.apply(listing("o/1", "o/3"));
        assertThat(unlisted()).containsExactly(2, 3);

        state.apply(new TieringCommand.MarkCopy(new SegmentId("a", 1), "o/1", true));
        upload(1, "o/again");
        state.apply(listing("o/1", "o/2", "o/3"));
        assertThat(unlisted()).contains(1);
    }

    @Test
    void checkpointCountsOnlyForItsOwnerAndItsTopic() {
        upgrade();
        upload(1, "o/1");
        state.apply(listing("o/1"), new TieringCommand.ChangeOwner("o", "p", false));

        assertThat(unlisted()).containsExactly(1);
        assertThat(List.of(listing("o/1"), new CheckpointCatalog("a", 999, "p", List.of("o/1"))))
                .noneMatch(command -> state.view.apply(command).outcome().isApplied());
    }

    private void upgrade() {
        state.apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.RESILIENCE));
    }

    private void upload(int number, String key) {
        var id = new SegmentId("a", number);
        state.apply(state.begin(id, key), TieredState.publish(id, key));
    }

    private MetadataCommand listing(String... keys) {
        return new CheckpointCatalog("a", state.topic("a").id(), "o", List.of(keys));
    }

    private List<Integer> unlisted() {
        TopicMetadata topic = state.topic("a");
        return topic.segments().stream()
                .filter(row -> CatalogCheckpoint.isUnlisted(state.view, topic, row))
                .map(SegmentMetadata::number)
                .toList();
    }
}
