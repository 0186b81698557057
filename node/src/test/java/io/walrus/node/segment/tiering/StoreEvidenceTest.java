package io.walrus.node.segment.tiering;

import static io.walrus.node.segment.tiering.TieredNodes.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.PartitionCommand;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.TieringCommand;
import io.walrus.metadata.TopicName;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.observe.health.LocalFaults;
import io.walrus.node.storage.remote.ClaimListing;
import io.walrus.node.storage.remote.RemoteStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a cluster must know before it drops the replicas of a segment, or deletes its object. */
final class StoreEvidenceTest {
    private TieredNodes nodes;
    private String key;

    @BeforeEach
    void upload(@TempDir Path dir) throws IOException {
        nodes = new TieredNodes(dir, 3);
        nodes.seal(TOPIC);
        nodes.runFor(2_000);
        key = nodes.copy(1).key();
    }

    @AfterEach
    void stop() {
        nodes.close();
    }

    @Test
    void replicasStayUntilAMajorityCanReadTheObject() {
        cutOff(Set.of(2, 3));
        nodes.set(TOPIC, TopicSettings.LOCAL_RETENTION_MILLIS, "0");
        nodes.runFor(100_000);
        assertThat(nodes.row(1).isOffloaded()).isFalse();
        assertThat(LocalFaults.ofObjectStore(1, nodes.store(1).remote()).orElseThrow().message())
                .contains("a majority of the nodes");

        cutOff(Set.of(3));
        nodes.runFor(20_000);
        assertThat(nodes.row(1).isOffloaded()).isTrue();
    }

    @Test
    void lossInOnePartitionRevealsThatInTheOthers() throws IOException {
        nodes.apply(
                new PartitionCommand.AddPartitions(
                        TOPIC,
                        nodes.topic(TOPIC).id(),
                        1,
                        List.of(MetadataCommand.Placement.single(1))));
        String second = TopicName.ofPartition(TOPIC, 1);
        nodes.seal(second);
        nodes.set(TOPIC, TopicSettings.LOCAL_RETENTION_MILLIS, "0");
        nodes.runFor(5_000);
        for (String lost : nodes.keys()) {
            nodes.objects.delete(lost);
        }

        nodes.apply(new TieringCommand.MarkCopy(new SegmentId(TOPIC, 1), key, true));
        nodes.runFor(2_000);

        assertThat(nodes.topic(second).firstSegment().isMissing(nodes.metadata.view())).isTrue();
    }

    @Test
    void onlyTheProbeWaitsForAnAttachedLocationThatHangs() {
        RemoteStore remote = nodes.store(1).remote();
        var nanos = new AtomicLong();
        remote.attached().watchOnly(Set.of("/old#own"), nanos::get, owner -> {});
        nodes.fault =
                (node, request) -> {
                    nanos.addAndGet(TimeUnit.MINUTES.toNanos(1));
                    throw new IOException("timed out");
                };
        nodes.requests.clear();

        for (int i = 0; i < 3; i++) {
            var _ = remote.call(RemoteStore.Lane.READS, store -> store.read("/old#" + key));
        }
        nodes.runFor(100);
        assertThat(nodes.requests).hasSize(1);
        assertThat(remote.attached().problems()).containsOnlyKeys("/old");
        assertThat(remote.problem()).isEmpty();

        var _ = remote.probeAttached("/old#own");
        nodes.runFor(100);
        assertThat(remote.attached().problems()).isEmpty();
    }

    @Test
    void oneHangingNodeDelaysNoOffload() {
        nodes.stalled.add(2);
        nodes.set(TOPIC, TopicSettings.LOCAL_RETENTION_MILLIS, "0");
        nodes.runFor(2_000);

        assertThat(nodes.row(1).isOffloaded()).isTrue();
    }

    @Test
    void entriesThatWereDamagedAfterTheUploadAreUploadedAgain() throws IOException {
        byte[] intact = nodes.objects.read(key);
        byte[] changed = intact.clone();
        changed[(changed.length - nodes.copy(1).tailBytes()) / 2]++;
        nodes.objects.replace(key, changed);

        nodes.set(TOPIC, TopicSettings.LOCAL_RETENTION_MILLIS, "0");
        nodes.runFor(20_000);

        assertThat(nodes.row(1).isOffloaded()).isTrue();
        assertThat(nodes.objects.read(nodes.copy(1).key())).isEqualTo(intact);
    }

    @Test
    void garbageOutlivesSeveralClaims() throws IOException {
        renew();
        nodes.apply(new MetadataCommand.DeleteTopic(TOPIC, nodes.topic(TOPIC).id()));
        for (int i = 0; i < GarbageDeletion.CLAIMS_MIN; i++) {
            nodes.runFor(70_000);
            assertThat(nodes.keys()).contains(key);
            renew();
        }

        nodes.runFor(10_000);
        assertThat(nodes.keys()).doesNotContain(key);
    }

    @Test
    void segmentThatLosesItsLastReplicaIsCheckedBeforeItIsOffloaded() {
        renew();
        cutOff(Set.of(2, 3));
        for (int id = 1; id <= 3; id++) {
            nodes.apply(
                    new MetadataCommand.RegisterNode(
                            new NodeMetadata(id, "h:" + id, "h", id, "new-" + id, 1),
                            "store-" + id));
        }
        nodes.runFor(20_000);
        assertThat(nodes.row(1).isOffloaded()).isFalse();
        assertThat(nodes.row(1).isLost(nodes.metadata.view())).isFalse();

        cutOff(Set.of());
        nodes.runFor(20_000);
        assertThat(nodes.row(1).isOffloaded()).isTrue();
    }

    private void renew() {
        nodes.apply(
                new TieringCommand.RenewClaim(
                        "own", nodes.tiering().claims().number() + 1, "token"));
        nodes.store(1).remote().saw(new ClaimListing(nodes.tiering(), List.of()));
    }

    private void cutOff(Set<Integer> ids) {
        nodes.fault =
                (node, request) -> {
                    if (ids.contains(node)) {
                        throw new IOException("the store is down");
                    }
                };
    }
}
