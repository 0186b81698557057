package io.walrus.metadata;

import static io.walrus.metadata.GoldenCommands.applied;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class WithinShareTest {

    private static final int LIMIT = 20;
    private ClusterMetadata state =
            applied(
                    applied(ClusterMetadata.EMPTY, new MetadataCommand.FoundCluster("c", 1, 1)),
                    new MetadataCommand.RegisterNode(
                            new NodeMetadata(1, "h:1", "h", 8080, "s1", 1), ""));

    @Test
    void commandsAndStateKeepTheirFormat() throws IOException {
        GoldenCommands.assertMatch(
                "creators-level-11.jsonl",
                state,
                List.of(topic("shop", "a", 1), cursor("stats", "c")));
    }

    @Test
    void earlierLevelsRecordNoCreator() {
        MetadataCommand change = topic("shop", "a", 1).change();
        assertThat(WithinShare.of(state, "shop", LIMIT, change)).isEqualTo(change);
    }

    @Test
    void userLeavesATenthOfTheTopics() {
        assertOverShare(topic("stats", "a", 19));
        WithinShare create = topic("stats", "a", 18);
        assertThat(
                        ViewChange.of(
                                        applied(
                                                state,
                                                new MetadataCommand.UseFeatureLevel(
                                                        FeatureLevel.OWNERSHIP)),
                                        create,
                                        applied(state, create))
                                .topics()
                                .orElseThrow())
                .hasSize(18);
        state = applied(state, create);

        assertOverShare(topic("stats", "b", 1));
        state = applied(applied(state, topic("shop", "a", 1)), topic("shop", "b", 1));
        assertThat(state.partitionsOf("a")).map(TopicMetadata::creator).containsOnly("stats");
    }

    @Test
    void deletedCursorNoLongerCounts() {
        state = applied(state, topic("shop", "a", 1));
        for (int i = 0; i < 18; i++) {
            state = applied(state, cursor("stats", "c" + i));
        }
        assertOverShare(cursor("stats", "more"));

        state = applied(state, new OperationsCommand.DeleteCursor("a", 3, "c0"));
        state = applied(applied(state, cursor("stats", "more")), cursor("shop", "own"));
        assertThat(state.topic("a").orElseThrow().cursorCreators()).hasSize(19);
    }

    private void assertOverShare(MetadataCommand command) {
        ClusterMetadata.Transition result = state.apply(command);
        assertThat(result.outcome())
                .isInstanceOfSatisfying(
                        Outcome.Refused.class,
                        refused -> assertThat(refused.code()).isEqualTo(RefusalCode.OVER_SHARE));
        assertThat(result.next().topics()).isEqualTo(state.topics());
    }

    private static WithinShare topic(String user, String name, int partitions) {
        return new WithinShare(
                user,
                LIMIT,
                new PartitionCommand.CreatePartitionedTopic(
                        name,
                        Collections.nCopies(partitions, MetadataCommand.Placement.single(1)),
                        0,
                        Optional.empty(),
                        new TreeMap<>()));
    }

    private static WithinShare cursor(String user, String name) {
        return new WithinShare(
                user, LIMIT, new MetadataCommand.CommitCursor("a", 3, name, CursorPosition.START));
    }
}
