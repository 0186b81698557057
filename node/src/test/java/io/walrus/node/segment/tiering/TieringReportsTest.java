package io.walrus.node.segment.tiering;

import static io.walrus.node.task.PartTickers.tickerOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.internal.store.DirectoryStore;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TieringCommand;
import io.walrus.node.RawClient;
import io.walrus.node.adapter.console.browser.BrowserPage;
import io.walrus.node.adapter.console.browser.Chromium;
import io.walrus.node.observe.health.HealthReason;
import io.walrus.node.observe.health.TopicFaults;
import io.walrus.node.observe.status.ReplicaCounts;
import io.walrus.node.observe.status.TopicCensus;
import io.walrus.node.operation.backup.BackupCluster;
import io.walrus.node.segment.FakeMetadata;
import io.walrus.node.storage.directory.RecoveryPlan;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.node.task.ManualScheduler;
import io.walrus.text.ByteSize;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What an operator sees of a topic whose first segment is offloaded. */
@Tag("slow")
final class TieringReportsTest {
    @TempDir private static Path dir;
    private static BackupCluster cluster;

    @BeforeAll
    static void offloadASegment() throws IOException {
        cluster =
                new BackupCluster(
                        dir.resolve("nodes"),
                        1,
                        draft -> {
                            draft.objectStore = dir.resolve("store").toString();
                            draft.httpPort = 0;
                            draft.kafkaPort = 0;
                            draft.monitorMillis = 100;
                        });
        cluster.cli("topic create t --tiered --keep-local-age 0s").succeeded();
        cluster.run("PUT t hello", "ROLL t", "REGISTER plain");
        await().until(() -> first().isOffloaded());
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void offloadedSegmentLacksNoReplica() throws IOException {
        String size = ByteSize.text(first().remote().orElseThrow().bytes());

        assertThat(cluster.cli("topic describe t").rows())
                .anyMatch(row -> row.startsWith("1 offloaded 1 1 - 0"))
                .contains(
                        "Sealed segments: 0 bytes local, "
                                + size
                                + " in the object store. Uploads are up to date.");
        assertThat(cluster.cli("topic list").rows())
                .anyMatch(row -> row.endsWith("0 bytes " + size + " 0 bytes"))
                .anyMatch(row -> row.endsWith("- - -"));
        await().until(() -> cluster.ask("HEALTH").contains("\"healthy\""));
        assertThat(metric("tiered_remote_bytes")).isPositive();
    }

    @Test
    void outageShowsItsCauseAndTheBacklogUntilItEnds() throws IOException {
        Files.move(dir.resolve("store"), dir.resolve("unmounted"));
        try {
            cluster.run("REGISTER u", "CONFIG u remote.storage.enable=true", "PUT u a", "ROLL u");
            await().untilAsserted(
                            () ->
                                    assertThat(cluster.cli("cluster health").succeeded().out())
                                            .contains(
                                                    "cannot use the object store",
                                                    "is not a directory"));
            await().until(() -> metric("tiered_pending_bytes") > 0);
            assertThat(cluster.cli("topic describe u").out()).contains("behind by 1 segment");
            assertThat(metric("object_store_errors_total")).isPositive();
        } finally {
            Files.move(dir.resolve("unmounted"), dir.resolve("store"));
        }

        await().until(() -> metric("tiered_pending_segments") == 0);
        assertThat(cluster.cli("topic describe u").out()).contains("uploaded");
        await().until(() -> cluster.ask("HEALTH").contains("\"healthy\""));
    }

    @Test
    void kafkaClientPausesUploadsAndTheCommandLineResumesThem() throws Exception {
        var configs = Map.of("remote.storage.enable", "true", "remote.log.copy.disable", "true");
        String address = "127.0.0.1:" + cluster.node(1).kafkaPort();
        try (Admin admin = Admin.create(Map.<String, Object>of("bootstrap.servers", address))) {
            admin.createTopics(List.of(new NewTopic("p", 1, (short) 1).configs(configs)))
                    .all()
                    .get();
        }
        cluster.run("PUT p a", "ROLL p");
        assertThat(cluster.node(1).view().topic("p").orElseThrow().isTiered()).isFalse();

        cluster.cli("topic config p --tiered").succeeded();
        await().until(() -> segment(cluster, "p", 1).isUploaded());
    }

    @Test
    void newMarkerAndATrimRecoverFromALostStore(@TempDir Path own) throws IOException {
        Path store = own.resolve("store");
        try (var one =
                new BackupCluster(
                        own.resolve("nodes"),
                        1,
                        draft -> {
                            draft.objectStore = store.toString();
                            draft.monitorMillis = 100;
                        })) {
            one.cli("topic create t --tiered --keep-local-age 0s").succeeded();
            one.run("PUT t lost", "ROLL t");
            await().until(() -> segment(one, "t", 1).isOffloaded());
            one.run("CONFIG t local.retention.ms=-1", "PUT t kept", "ROLL t");
            await().until(() -> segment(one, "t", 2).isUploaded());

            Files.move(store, own.resolve("gone"));
            Files.createDirectory(store);
            try (var wire = RawClient.connect(one.node(1).clientPort())) {
                assertThat(wire.ask("FETCH t 1 0")).contains("object store is unavailable");
            }
            String marker =
                    RemoteStore.markerOf(one.node(1).view().tiering().orElseThrow().owner());
            await().until(() -> one.ask("HEALTH").contains(marker));

            new DirectoryStore(store).create(marker, new byte[0]);
            one.cli("topic trim t@0 2:0 --yes").succeeded();
            one.run("CONFIG t local.retention.ms=0");
            await().until(() -> segment(one, "t", 2).isOffloaded());
            assertThat(one.ask("FETCH t 2 0")).contains("kept");
            await().until(() -> one.ask("HEALTH").contains("\"healthy\""));
        }
    }

    @Test
    void missingObjectIsNamedAndCountsAsLost() {
        String key = first().remote().orElseThrow().key();
        ClusterMetadata view =
                cluster.node(1)
                        .view()
                        .apply(new TieringCommand.MarkCopy(new SegmentId("t", 1), key, true))
                        .next();

        assertThat(new TopicFaults().in(view, new TopicFaults.Nodes(Set.of(1), Set.of(1))))
                .map(HealthReason::message)
                .singleElement()
                .asString()
                .contains(key)
                .doesNotContain("[0]");
        assertThat(new TopicCensus().count(() -> view, () -> Set.of(1)).replicas())
                .isEqualTo(new ReplicaCounts(0, 0, 1, 0));
    }

    @Test
    void recoveredClusterCreatesItsMarkerOnlyBesideTheFormerOne(@TempDir Path mount)
            throws IOException {
        ClusterMetadata old = cluster.node(1).view();
        ClusterMetadata view =
                RecoveryPlan.of(old, 1, old.node(1).orElseThrow().storeId(), "next", true)
                        .recovered();
        var metadata = new FakeMetadata(view);
        var store = new DirectoryStore(mount);
        var remote = new RemoteStore();
        var time = new ManualScheduler();
        remote.connect(
                new RemoteStore.Setup(
                        "", name -> store, lane -> Runnable::run, metadata::view, new Random(1)));
        tickerOf(new StoreRegistration(1, metadata, remote, time)).start(time, 100);
        time.advance(5_000);
        assertThat(mount).isEmptyDirectory();

        store.create(RemoteStore.markerOf(old.tiering().orElseThrow().owner()), new byte[0]);
        time.advance(5_000);
        assertThat(remote.problem()).isEmpty();
        assertThat(store.list("")).filteredOn(item -> item.key().endsWith("/cluster")).hasSize(2);
    }

    @Test
    void consoleShowsWhereTheSegmentsAre() throws IOException {
        try (BrowserPage page = Chromium.orSkip(dir, TieringReportsTest.class).open()) {
            page.go(origin() + "/topics/t?tab=segments");
            page.awaitText("#tiers", "on the nodes", "in the object store", "to upload");
            page.awaitText("#rows", "on node 1 and in the object store");
        }
    }

    private static SegmentMetadata first() {
        return cluster.node(1).view().topic("t").orElseThrow().firstSegment();
    }

    private static SegmentMetadata segment(BackupCluster nodes, String topic, int number) {
        return nodes.node(1).view().segment(new SegmentId(topic, number)).orElseThrow();
    }

    private static String origin() {
        return "http://127.0.0.1:" + cluster.node(1).httpPort();
    }

    private static double metric(String name) throws IOException {
        try (var page = URI.create(origin() + "/metrics").toURL().openStream()) {
            return new String(page.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> line.startsWith("walrus_" + name + "{"))
                    .mapToDouble(line -> Double.parseDouble(line.substring(line.indexOf(' '))))
                    .findFirst()
                    .orElseThrow();
        }
    }
}
