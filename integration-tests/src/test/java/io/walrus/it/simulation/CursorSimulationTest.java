package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.TopicKind;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.wal.FsyncPolicy;
import java.util.Collections;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Clients move one busy named cursor forward during random faults. Under every fsync policy, no
 * read may be behind a position that was acknowledged or read before it began.
 */
@Tag("seeds")
class CursorSimulationTest {

    private static final String TOPIC = "orders";
    private static final String NAME = "reader";
    private static final int ENTRIES = 2_000;

    private long sent;
    private long confirmed;

    static LongStream seeds() {
        return Seeds.of(2);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void cursorNeverGoesBack(long seed) {
        var time = new Timeline(seed, Seeds.trace());
        ProductionLog.diverted(
                () -> {
                    ProductionLog.follow(time);
                    run(time);
                    return seed;
                });
        assertThat(time.failures()).as("seed %d", seed).isEmpty();
    }

    private void run(Timeline time) {
        var cluster = new Cluster(time, Setup.choose(time));
        var clients = new Clients(cluster);
        cluster.consensus.useFeatureLevel(FeatureLevel.NEWEST);
        cluster.start();
        new Convergence(cluster).await();
        clients.insist(new Command.Register(TOPIC));
        clients.insist(
                new Command.AppendBatch(TOPIC, Collections.nCopies(ENTRIES, Buffer.buffer("x"))));
        for (int i = 0; i < 3; i++) {
            clients.repeat(100, () -> move(clients, false));
            clients.repeat(200, () -> read(clients));
        }
        clients.repeat(3_000, () -> move(clients, true));
        time.runFor(3_000);
        assertThat(clients.idOf(TopicKind.CURSORS_TOPIC).isPresent())
                .isEqualTo(cluster.setup.fsync() instanceof FsyncPolicy.Each);

        new Faults(cluster).runFor(15_000);
        clients.stop();
        time.runUntil(clients::isIdle, 60_000);
        time.runFor(Network.DELAY_MILLIS_MAX);
        new Convergence(cluster).await();
        check(clients.insist(new Command.Cursor(TOPIC, NAME)), confirmed);
        NodeHealthCheck.awaitHealthy(cluster);
        cluster.awaitUnusedMemory();
    }

    private Future<?> move(Clients clients, boolean seeks) {
        sent = Math.min(ENTRIES, sent + 1);
        long to = sent;
        Command move =
                seeks
                        ? new Command.Seek(TOPIC, NAME, 1, confirmed, 1, to)
                        : new Command.Commit(TOPIC, NAME, 1, to);
        return clients.connect()
                .send(move)
                .onSuccess(
                        reply -> {
                            if (reply.equals(Reply.ok())) {
                                confirmed = Math.max(confirmed, to);
                            }
                        });
    }

    private Future<?> read(Clients clients) {
        long before = confirmed;
        return clients.connect()
                .send(new Command.Cursor(TOPIC, NAME))
                .andThen(reply -> check(reply.result(), before));
    }

    private void check(Reply reply, long before) {
        if (reply instanceof Reply.Place at) {
            assertThat(at.offset()).isBetween(before, sent);
            confirmed = Math.max(confirmed, at.offset());
        }
    }
}
