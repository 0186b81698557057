package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.TopicMetadata;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.TopicRecord;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A topic that is compacted again and again accumulates nothing but its live keys. */
@Tag("scale")
final class LongCompactionSimulationTest {

    private static final String TOPIC = Script.TOPIC;
    private static final int ROUNDS = 52;
    private static final int SEGMENTS_PER_ROUND = 25;
    private static final int ROUND_MILLIS = 5_000;

    /** Spans more passes than the metadata remembers. */
    private static final int TOMBSTONE_MILLIS = 120_000;

    private final Timeline time = new Timeline(1, Optional.empty());

    /** Each segment keeps one record permanently, the worst case for the metadata. */
    @Test
    void segmentsStreamsAndMetadataStopGrowing() {
        Script.run(
                time,
                3,
                script -> {
                    script.compact(
                            Map.of(
                                    "max.compaction.lag.ms",
                                    "1000",
                                    "delete.retention.ms",
                                    String.valueOf(TOMBSTONE_MILLIS)));
                    for (int round = 0; round < ROUNDS; round++) {
                        for (int i = 0; i < SEGMENTS_PER_ROUND; i++) {
                            writeSegment(script, round * SEGMENTS_PER_ROUND + i);
                        }
                        time.runFor(ROUND_MILLIS);
                        checkBounds(script);
                    }
                    time.runFor(2 * TOMBSTONE_MILLIS);

                    assertThat(topic(script).lastSegment().number())
                            .isGreaterThan(ROUNDS * SEGMENTS_PER_ROUND);
                    assertThat(Backups.read(script.clients, TOPIC))
                            .as("the kept keys and the hot one")
                            .hasSize(ROUNDS * SEGMENTS_PER_ROUND + 1);
                });
    }

    private static void writeSegment(Script script, int number) {
        Stream<TopicRecord> records =
                Stream.of(
                        TopicRecord.of("kept-" + number, "v"),
                        TopicRecord.of("hot", "v" + number),
                        TopicRecord.of("deleted-" + number, "v"),
                        TopicRecord.of("deleted-" + number, null));

        script.clients.insist(
                new RecordCommand.Append(
                        TOPIC, 0, 0, 0, records.map(RecordFormat::encode).toList()));
        script.clients.insist(new Command.Roll(TOPIC));
    }

    private static void checkBounds(Script script) {
        TopicMetadata topic = topic(script);
        assertThat(topic.segments()).hasSizeLessThan(10);
        assertThat(topic.segments().stream().mapToInt(one -> one.parts().size()).sum())
                .isLessThan(1_024 + 10);
        assertThat(topic.compaction().orElseThrow().marks()).hasSizeLessThanOrEqualTo(16);
        script.cluster.serving().forEach(node -> assertThat(node.streams()).hasSizeLessThan(20));
    }

    private static TopicMetadata topic(Script script) {
        return script.cluster.consensus.state().topic(TOPIC).orElseThrow();
    }
}
