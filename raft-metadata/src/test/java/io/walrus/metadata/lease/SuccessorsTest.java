package io.walrus.metadata.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.AnyCommands;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.CreateTopic;
import io.walrus.metadata.MetadataCommand.Placement;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Who takes over from node 2 of three. */
final class SuccessorsTest {
    private final Successors successors = new Successors();
    private ClusterMetadata view = ClusterMetadata.EMPTY;

    @BeforeEach
    void foundCluster() {
        AnyCommands.prologue().forEach(this::apply);
    }

    @Test
    void onlyTopicAlwaysGoesToTheNextNode() {
        assertThat(Stream.of("b", "b", "b").map(this::choose)).containsExactly(3, 3, 3);
    }

    @Test
    void topicsAndCoordinatorsAreEachShared() {
        long id = view.topic("b").orElseThrow().id();
        String one = new GroupTopic(id, "one").name();
        String two = new GroupTopic(id, "two").name();
        Stream.of("c", one, two).forEach(name -> apply(new CreateTopic(name, Placement.single(2))));

        assertThat(Stream.of(one, "b", two, "c").map(this::choose)).containsExactly(3, 3, 1, 1);
    }

    @Test
    void leaderStaysIfNoOtherNodeIsLive() {
        assertThat(successors.choose(view, view.topic("b").orElseThrow(), List.of(2))).hasValue(2);
    }

    private int choose(String topic) {
        return successors
                .choose(view, view.topic(topic).orElseThrow(), List.of(1, 2, 3))
                .orElseThrow();
    }

    private void apply(MetadataCommand command) {
        view = view.apply(command).next();
    }
}
