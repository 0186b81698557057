package io.walrus.node.client;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.walrus.client.GroupWorker;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.TopicGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.node.ThreeNodes;
import io.walrus.node.operation.transaction.HeldTransaction;
import io.walrus.protocol.TopicRecord;
import io.walrus.testing.Effort;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Workers with transactions on three nodes with small segments, of which one fails. */
@Tag("slow")
class AtomicWorkersFailoverTest {

    private static final int JOBS = Effort.of(120, 300);

    @Test
    void eachJobHasOneResult(@TempDir Path dir) {
        Vertx vertx = Vertx.vertx();
        try (ThreeNodes nodes =
                ThreeNodes.start(dir, draft -> draft.segmentEntriesMax = JOBS / 3)) {
            WalrusClient client =
                    WalrusClient.create(
                            vertx,
                            new WalrusClientOptions()
                                    .setAddresses(
                                            Stream.of(2, 3, 1)
                                                    .map(
                                                            id ->
                                                                    "127.0.0.1:"
                                                                            + nodes.node(id)
                                                                                    .clientPort())
                                                    .toList()));
            List<String> jobs = IntStream.range(0, JOBS).mapToObj(String::valueOf).toList();
            await(client.setPartitions("jobs", 3));
            await(client.setPartitions("results", 3));
            await(
                    client.appendRecords(
                            "jobs", jobs.stream().map(job -> TopicRecord.of(job, job)).toList()));
            TopicGroup group = client.group("jobs", "workers");
            await(group.create(new TopicGroupOptions().setDeliveriesMax(0)));
            var runs = new AtomicInteger();
            Promise<Void> midway = Promise.promise();

            GroupWorker worker =
                    group.workAtomically(
                                    new GroupWorkerOptions().setHoldMillis(1_000).setDelayMillis(0),
                                    (job, tx) -> {
                                        int run = runs.incrementAndGet();
                                        if (run == JOBS / 3) {
                                            midway.complete();
                                        }
                                        return tx.append("results", job.record())
                                                .compose(
                                                        stored ->
                                                                run % 7 == 0
                                                                        ? Future.failedFuture(
                                                                                "injected")
                                                                        : Future.succeededFuture());
                                    })
                            .exceptionHandler(expected -> {});
            await(midway.future());
            nodes.stopAtOnce(2);

            Awaitility.await()
                    .ignoreExceptions()
                    .until(
                            () -> {
                                JsonObject state = await(group.state());
                                return Stream.of("waiting", "taken", "overdue")
                                        .allMatch(key -> state.getLong(key) == 0);
                            });
            await(worker.close());
            Awaitility.await()
                    .untilAsserted(
                            () ->
                                    assertThat(HeldTransaction.committed(client, "results"))
                                            .containsExactlyInAnyOrderElementsOf(jobs));
        } finally {
            await(vertx.close());
        }
    }
}
