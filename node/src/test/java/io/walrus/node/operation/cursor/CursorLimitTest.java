package io.walrus.node.operation.cursor;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataCommand.CommitCursor;
import io.walrus.metadata.MetadataCommand.CreateTopic;
import io.walrus.metadata.MetadataCommand.FoundCluster;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataCommand.RegisterNode;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.TopicMetadata;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import org.junit.jupiter.api.Test;

class CursorLimitTest {

    @Test
    void commitBeyondTheLimitExplainsTheLimit() {
        var node = new NodeMetadata(1, "localhost:6000", "localhost", 8080, "store", 1);
        ClusterMetadata state =
                ClusterMetadata.EMPTY
                        .apply(new FoundCluster("cluster", 1, 1))
                        .next()
                        .apply(new RegisterNode(node, ""))
                        .next()
                        .apply(new CreateTopic("events", Placement.single(1)))
                        .next();
        TopicMetadata topic = state.topic("events").orElseThrow();
        for (int i = 0; i < 1_000; i++) {
            state = state.apply(commit(topic, "cursor-" + i)).next();
        }

        Outcome outcome = state.apply(commit(topic, "mail")).outcome();

        assertThat(NamedCursors.moved(topic, "mail", outcome, "COMMIT"))
                .contains(
                        new Reply.Err(
                                ErrorCode.BAD_REQUEST,
                                "cannot create cursor mail of events: there can be at most 1000 named cursors of a topic; reuse an existing cursor, or remove one with 'walrus cursor delete'"));
    }

    private static CommitCursor commit(TopicMetadata topic, String cursor) {
        return new CommitCursor(topic.name(), topic.id(), cursor, CursorPosition.START);
    }
}
