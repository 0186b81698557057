package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The topic offsets of records that are read around a failover. */
final class ScriptedTopicOffsetsTest {

    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void nodeThatHasNotSeenASealStillReportsTheOffset() {
        Script.run(time, 3, this::readWithStaleView);
    }

    private void readWithStaleView(Script script) {
        script.clients.insist(new Command.Replicas(Script.TOPIC, 1));
        script.append(List.of("a"));
        script.clients.insist(new Command.Roll(Script.TOPIC));
        script.append(List.of("b"));
        Machine only = script.replicas().get(0);
        only.kill();
        time.runFor(4_000);
        script.append(List.of("c"));
        Node node = script.replicas().get(0).running().orElseThrow();
        ClusterMetadata whileSealing = node.member().view();
        assertThat(script.segment(3).baseOffset()).isEmpty();
        only.start();
        time.runFor(4_000);

        List<Reply> replies = new ArrayList<>();
        var read = new RecordCommand.Read(Script.TOPIC, 3, 0, 1);
        node.member().withView(whileSealing, () -> node.serve(read, false, replies::add));
        time.runFor(1_000);

        assertThat(((Reply.Batch) replies.get(0)).entries())
                .map(entry -> StoredRecord.decode(entry).topicOffset())
                .containsExactly(2L);
    }
}
