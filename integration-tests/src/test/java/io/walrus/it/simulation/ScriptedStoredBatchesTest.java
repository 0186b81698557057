package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.walrus.internal.BatchCodec;
import io.walrus.internal.WholeBatch;
import io.walrus.metadata.FeatureLevel;
import io.walrus.node.storage.format.BatchPayloads;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Replicas store a batch as it was appended, and readers get its entries. */
final class ScriptedStoredBatchesTest {

    private final Timeline time = new Timeline(1, Optional.empty());
    private final List<String> appended = new ArrayList<>();

    @Test
    void everyReplicaStoresTheCompressedBatch() {
        run(
                script -> {
                    append(script, 300);
                    append(script, 1);
                    append(script, 600);
                    assertCompressedAndReadable(script);

                    script.clients.insist(new Command.Roll(TOPIC));
                    time.runFor(3_000);
                    assertCompressedAndReadable(script);
                });
    }

    @Test
    void replicasThatMissedBatchesGetThemCompressed() {
        run(
                script -> {
                    script.clients.insist(
                            new ConfigCommand(TOPIC, Map.of("compression.type", "uncompressed")));
                    List<Machine> machines = script.replicas();
                    append(script, 100);
                    machines.get(2).cutPower();
                    append(script, 300);
                    machines.get(0).cutPower();
                    machines.get(2).start();
                    assertThat(time.runUntil(() -> script.segment(1).count().isPresent(), 60_000))
                            .isTrue();
                    machines.get(0).start();
                    new Convergence(script.cluster).await();

                    assertCompressedAndReadable(script);
                    assertHasLogicalSize(script);
                });
    }

    @Test
    void backupRestoresTheEntriesOfABatchThatExceedsASegment(@TempDir Path dir) {
        run(
                script -> {
                    append(script, 2_500);
                    time.runFor(1_000);
                    assertHasLogicalSize(script);
                    append(script, 50);
                    script.backUp(dir);
                    script.deleteAndRestore(dir);

                    assertThat(script.read(script.replicas().get(0))).isEqualTo(appended);
                });
    }

    private void assertHasLogicalSize(Script script) {
        long bytes = appended.stream().mapToLong(entry -> entry.length() + 5).sum();
        assertThat(script.segment(1).size().orElseThrow().bytes()).isBetween(bytes, bytes + 200);
    }

    private void run(Consumer<Script> steps) {
        Script.run(
                time,
                3,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.SAFEGUARDS);
                    time.runFor(500);
                    steps.accept(script);
                });
    }

    private void assertCompressedAndReadable(Script script) {
        StoredSegment first = StoredSegment.of(script.topic(), 1);
        for (Machine machine : script.cluster.machines) {
            assertThat(script.read(machine)).isEqualTo(appended);
            assertThat(machine.running().orElseThrow().store().packed().storedBytes(first))
                    .isBetween(1L, 20L * appended.size());
        }
    }

    private void append(Script script, int count) {
        var payloads = new ArrayList<ByteBuffer>();
        for (int i = 0; i < count; i++) {
            String entry = "order " + appended.size() + " was paid and shipped".repeat(8);
            appended.add(entry);
            payloads.add(StandardCharsets.UTF_8.encode(entry));
        }
        var batch = BatchPayloads.of(WholeBatch.of(payloads, false, BatchCodec.GZIP));
        var request = new AppendRequest(batch, true, false, 0, ProducerSequence.NONE);
        var stored = new CompletableFuture<Integer>();
        script.replicas()
                .get(0)
                .running()
                .orElseThrow()
                .plane()
                .requests()
                .dataPlane()
                .append(TOPIC, request, (entries, outcome) -> stored.complete(entries));
        assertThat(script.clients.await(Future.fromCompletionStage(stored))).isEqualTo(count);
        time.runFor(100);
    }
}
