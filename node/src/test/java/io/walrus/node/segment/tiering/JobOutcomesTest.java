package io.walrus.node.segment.tiering;

import static io.walrus.node.segment.tiering.TieredNodes.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.TieringCommand;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.observe.health.HealthReason;
import io.walrus.node.observe.health.LocalFaults;
import io.walrus.node.segment.FakeMetadata;
import io.walrus.node.segment.compaction.OldSegments;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.node.task.FailingWork;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The store passes every probe in these tests, and fails only the real work. */
final class JobOutcomesTest {
    private TieredNodes nodes;
    private boolean isProbing;

    @BeforeEach
    void start(@TempDir Path dir) throws IOException {
        nodes = new TieredNodes(dir, 1, new OldSegments(2, 1, 1_000, 1));
    }

    @AfterEach
    void stop() {
        nodes.close();
    }

    @Test
    void failingUploadIsReportedWhileOthersSucceed() {
        refuse(request -> request.equals("commit") && isUploading(1));
        nodes.seal(TOPIC);
        nodes.runFor(2_000);
        nodes.seal(TOPIC);

        // A gap would last only until the next attempt fails.
        for (int step = 0; step < 1_000; step++) {
            nodes.runFor(10);
            assertThat(nodes.store(1).remote().failingWork().current()).hasSize(1);
        }
        assertThat(nodes.row(2).isUploaded()).isTrue();
        assertStaysReported("uploading segment 1 of orders");
        assertRecovers();
    }

    @Test
    void uploadThatIsNoLongerWantedIsNotReported() {
        refuse(request -> request.equals("commit") && isUploading(1));
        nodes.seal(TOPIC);
        assertStaysReported("uploading");

        nodes.set(TOPIC, TopicSettings.REMOTE_STORAGE, "false");

        assertThat(healthAfterAProbe()).isEmpty();
    }

    @Test
    void failingVerificationIsReported() {
        nodes.fault =
                (node, request) -> {
                    for (String key : nodes.keys()) {
                        nodes.objects.replace(key, new byte[1]);
                    }
                };
        nodes.seal(TOPIC);

        assertStaysReported("did not return the bytes");
        assertRecovers();
    }

    @Test
    void failingOffloadIsReported() {
        nodes.seal(TOPIC);
        nodes.runFor(3_600_000);
        refuse("read"::equals);
        nodes.set(TOPIC, TopicSettings.LOCAL_RETENTION_MILLIS, "0");

        assertStaysReported("offloading a segment of orders");
        assertRecovers();
    }

    @Test
    void failingFoldIsReported() {
        nodes.set(TOPIC, TopicSettings.LOCAL_RETENTION_MILLIS, "0");
        nodes.pausedMillis = 1;
        for (int i = 0; i < 20; i++) {
            nodes.seal(TOPIC);
        }
        nodes.runFor(30_000);
        refuse("commit"::equals);
        nodes.pausedMillis = 0;

        assertStaysReported("folding");
        assertRecovers();
    }

    @Test
    void failingDeletionIsReported() {
        refuse("commit"::equals);
        nodes.seal(TOPIC);
        nodes.runFor(2_000);
        refuse("delete"::equals);
        nodes.runFor(GarbageDeletion.ABANDONED_MILLIS + 10_000);

        assertStaysReported("deleting own/");
        assertRecovers();
    }

    @Test
    void hangingUploadIsReportedWhileOthersSucceed() {
        nodes.metadata.way(FakeMetadata.Way.DEAD_BEFORE);
        nodes.seal(TOPIC);
        nodes.runFor(30_000);
        nodes.metadata.way(FakeMetadata.Way.GOOD);
        nodes.seal(TOPIC);
        nodes.runFor(30_000);

        assertThat(nodes.row(2).isUploaded()).isTrue();
        assertStaysReported("uploading segment 1 of orders has failed: it has made no progress");
    }

    @Test
    void scrubThatWaitsForItsRateDoesNotHang() {
        nodes.seal(TOPIC);
        nodes.runFor(2_000);
        ObjectScrub scrub = nodes.newScrub(100);
        scrub.start();
        nodes.runFor(90_000);

        assertThat(scrub.runningMillis()).isPositive();
        assertThat(healthAfterAProbe()).isEmpty();
    }

    @Test
    void failingOffloadIsStillReportedAfterTheLeaderHasChanged() {
        nodes.seal(TOPIC);
        nodes.runFor(2_000);
        refuse("read"::equals);
        nodes.set(TOPIC, TopicSettings.LOCAL_RETENTION_BYTES, "0");
        assertStaysReported("offloading a segment of orders");

        passLeadershipOn();
        assertStaysReported("offloading a segment of orders");

        nodes.apply(new TieringCommand.Offload(new SegmentId(TOPIC, 1), nodes.copy(1).key()));
        assertThat(healthAfterAProbe()).isEmpty();
    }

    @Test
    void failingCatalogIsStillReportedAfterTheLeaderHasChanged() {
        nodes.seal(TOPIC);
        nodes.runFor(2_000);
        nodes.apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.RESILIENCE));
        nodes.probe();
        refuse(request -> true);
        assertStaysReported("writing the catalog of orders");

        passLeadershipOn();
        assertStaysReported("writing the catalog of orders");

        nodes.apply(
                new TieringCommand.CheckpointCatalog(
                        TOPIC,
                        nodes.topic(TOPIC).id(),
                        nodes.tiering().owner(),
                        List.of(nodes.copy(1).key())));
        assertThat(healthAfterAProbe()).isEmpty();
    }

    @Test
    void otherFailuresCountOnlyAfterAMinute() {
        var failing = new FailingWork();
        var work = new FailingWork.Work("uploading", "a segment", "");
        var cause = new IllegalStateException("no leader");

        failing.failed(work, cause, 0, () -> true);
        failing.failed(work, cause, 59_000, () -> true);
        assertThat(failing.current()).isEmpty();
        failing.failed(work, cause, 60_000, () -> true);
        assertThat(failing.current()).hasSize(1);
    }

    private boolean isUploading(int number) {
        return nodes.tiering().uploads().values().stream()
                .anyMatch(upload -> upload.segment().number() == number);
    }

    private void passLeadershipOn() {
        nodes.register(2, 1);
        nodes.live.add(2);
        TopicMetadata topic = nodes.topic(TOPIC);
        nodes.apply(
                new MetadataCommand.SealReplicated(
                        new SegmentId(TOPIC, 2),
                        topic.epoch(),
                        "store-1",
                        0,
                        CursorPosition.START,
                        Optional.of(MetadataCommand.Placement.single(2)),
                        topic.lastSegment().copies()));
    }

    private void refuse(Predicate<String> isRefused) {
        nodes.fault =
                (node, request) -> {
                    if (!isProbing && isRefused.test(request)) {
                        throw new IOException("refused");
                    }
                };
    }

    private void assertStaysReported(String text) {
        nodes.runFor(3_000);
        for (int second = 0; second < 40; second++) {
            assertThat(healthAfterAProbe()).contains(text);
            nodes.runFor(1_000);
        }
    }

    private void assertRecovers() {
        refuse(request -> false);
        nodes.runFor(30_000);
        assertThat(healthAfterAProbe()).isEmpty();
    }

    /** The probe is the last request of its step, so the flag lets no other work pass. */
    private String healthAfterAProbe() {
        nodes.store(1).remote().call(RemoteStore.Lane.READS, store -> isProbing = true);
        nodes.probe();
        isProbing = false;
        return LocalFaults.ofObjectStore(1, nodes.store(1).remote())
                .map(HealthReason::message)
                .orElse("");
    }
}
