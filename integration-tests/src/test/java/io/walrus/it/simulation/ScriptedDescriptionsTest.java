package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.FeatureLevel;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.Reply;
import io.walrus.wal.Backend;
import io.walrus.wal.sim.DiskCall;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The descriptions that nodes store for segments that stay uncompressed. */
final class ScriptedDescriptionsTest {

    private final Timeline time = new Timeline(1, Optional.empty());
    private int reads;

    @ParameterizedTest
    @ValueSource(strings = {"zstd", "uncompressed"})
    void committedReadNeedsNoScanOnceTheClusterIsUpgraded(String compression) {
        Script.run(
                time, 3, Backend.FILE_CHANNEL, script -> readBeforeAndAfter(script, compression));
    }

    private void readBeforeAndAfter(Script script, String compression) {
        script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
        script.clients.insist(
                new ConfigCommand(Script.TOPIC, Map.of("compression.type", compression)));
        fillSegment(script);
        assertThat(descriptions(script)).isZero();
        int withScan = readsAfterRestart(script);

        script.cluster.levels.upgrade(FeatureLevel.SAFEGUARDS);
        assertThat(time.runUntil(() -> descriptions(script) == 3, 30_000)).isTrue();
        assertThat(readsAfterRestart(script)).isPositive().isLessThan(withScan / 4);

        script.clients.insist(new Command.Delete(Script.TOPIC));
        assertThat(time.runUntil(() -> descriptions(script) == 0, 30_000)).isTrue();
    }

    private void fillSegment(Script script) {
        var producer = new ScriptedProducer(script, "a");
        producer.append(Script.TOPIC, "aborted");
        producer.abort();
        producer.append(Script.TOPIC, "committed");
        producer.commit();
        var noise = new byte[20_000];
        for (int i = 0; i < 50; i++) {
            time.random().nextBytes(noise);
            script.clients.insist(new Command.Append(Script.TOPIC, Buffer.buffer(noise)));
        }
        script.clients.insist(new Command.Roll(Script.TOPIC));
        time.runFor(3_000);
    }

    /** Counts the disk reads with which a restarted cluster serves the first record. */
    private int readsAfterRestart(Script script) {
        List<Machine> machines = script.cluster.machines;
        time.runFor(1_000);
        machines.forEach(Machine::shutDown);
        machines.forEach(Machine::start);
        new Convergence(script.cluster).await();
        time.runFor(2_000);
        reads = 0;
        for (Machine machine : machines) {
            machine.disk().onCall((call, file) -> reads += call == DiskCall.READ ? 1 : 0);
        }
        Reply reply = script.clients.insist(new Command.Read(Script.TOPIC, 1, 0, 100));
        assertThat(((Reply.Batch) reply).entries()).containsExactly(Buffer.buffer("committed"));
        return reads;
    }

    private static long descriptions(Script script) {
        return script.cluster.serving().stream()
                .flatMap(node -> node.streams().stream())
                .filter(stream -> stream.startsWith("d."))
                .count();
    }
}
