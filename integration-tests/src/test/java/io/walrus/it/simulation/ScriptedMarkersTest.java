package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import io.walrus.metadata.FeatureLevel;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.Verb;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Counts, searches and retention in a topic whose offsets include markers and aborted records. */
final class ScriptedMarkersTest {

    @Test
    void everyNodeCountsOnlyEntries() {
        run(
                script -> {
                    ScriptedProducer producer = fill(script);
                    assertCounts(script, 0, 1, 5);

                    producer.append(TOPIC, "open");
                    var later = new ScriptedProducer(script, "later");
                    later.append(TOPIC, TopicRecord.of("a", "replaces a"));
                    later.commit();
                    assertCounts(script, 0, 1, 5, 7, 8);

                    producer.abort();
                    assertCounts(script, 0, 1, 5, 8);

                    script.compact();
                    script.cluster.time.runFor(15_000);
                    assertCounts(script, 1, 5, 8);

                    script.clients.insist(new RecordCommand.Trim(TOPIC, 2));
                    script.cluster.time.runFor(200);
                    assertCounts(script, 5, 8);
                });
    }

    @Test
    void countOfALongBacklogIsAnUpperBound() {
        run(
                script -> {
                    ScriptedProducer producer = fill(script);
                    script.append(Collections.nCopies(9, "x".repeat(512 << 10)));
                    producer.append(TOPIC, "hidden");
                    producer.abort();

                    assertThat(count(script, script.replicas().get(0), 0, Long.MAX_VALUE))
                            .isEqualTo(JsonObject.of("entries", 3 + 9 + 2, "exact", false));
                });
    }

    @Test
    void backlogOfAStoppedReaderIsReadOnce() {
        run(
                script -> {
                    fill(script);
                    Machine follower = script.replicas().get(1);
                    IntSupplier reads =
                            () ->
                                    script.cluster.serving().stream()
                                            .mapToInt(node -> node.peerRequests(Verb.READX))
                                            .sum();

                    JsonObject first = count(script, follower, 0, Long.MAX_VALUE);
                    int readsBefore = reads.getAsInt();

                    assertThat(first).isEqualTo(JsonObject.of("entries", 3, "exact", true));
                    assertThat(count(script, follower, 0, Long.MAX_VALUE)).isEqualTo(first);
                    assertThat(reads.getAsInt()).isPositive().isEqualTo(readsBefore);
                });
    }

    @Test
    void searchesStopBeforeAnOpenTransactionAfterAFailover() {
        run(
                script -> {
                    fill(script).append(TOPIC, "open");
                    long later =
                            script.cluster.serving().get(0).process().currentTimeMillis() + 1_000;
                    script.replicas().get(0).kill();
                    script.cluster.time.runFor(5_000);

                    for (long millis : List.of(later, Command.PlaceAt.STABLE_END)) {
                        assertThat(script.clients.insist(new Command.PlaceAt(TOPIC, millis)))
                                .isEqualTo(new Reply.Place(2, 3));
                    }
                    assertThat(script.clients.insist(new Command.PlaceAt(TOPIC, 0)))
                            .isEqualTo(new Reply.Place(1, 0));
                    assertThat(
                                    script.clients.insist(
                                            new Command.PlaceAt(TOPIC, Command.PlaceAt.END)))
                            .isEqualTo(new Reply.Place(3, 0));
                });
    }

    private static void run(Consumer<Script> steps) {
        Script.run(
                new Timeline(1, Optional.empty()),
                3,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    steps.accept(script);
                });
    }

    /** Commits a, b and c at the offsets 0, 1 and 5. Segment 2 has the offsets 4 to 6. */
    private static ScriptedProducer fill(Script script) {
        var producer = new ScriptedProducer(script, "id");
        producer.append(TOPIC, TopicRecord.of("a", "a"));
        producer.append(TOPIC, TopicRecord.of("b", "b"));
        producer.commit();
        producer.append(TOPIC, "hidden");
        script.clients.insist(new Command.Roll(TOPIC));
        producer.abort();
        producer.append(TOPIC, TopicRecord.of("c", "c"));
        producer.commit();
        return producer;
    }

    private static void assertCounts(Script script, long... offsets) {
        for (Machine node : script.cluster.machines) {
            for (long from : LongStream.range(0, 12).toArray()) {
                for (long to : List.of(Long.MAX_VALUE, 5L)) {
                    assertThat(count(script, node, from, to).getLong("entries"))
                            .as("from %d to %d on node %d", from, to, node.id)
                            .isEqualTo(
                                    LongStream.of(offsets)
                                            .filter(at -> from <= at && at < to)
                                            .count());
                }
            }
        }
    }

    private static JsonObject count(Script script, Machine node, long from, long to) {
        Reply reply =
                script.clients.await(
                        script.clients
                                .connect(node)
                                .send(new RecordCommand.Count(TOPIC, from, to)));
        return new JsonObject(((Reply.Json) reply).text());
    }
}
