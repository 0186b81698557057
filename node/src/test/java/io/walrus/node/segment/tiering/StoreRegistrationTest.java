package io.walrus.node.segment.tiering;

import static io.walrus.node.task.PartTickers.tickerOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.internal.store.DirectoryStore;
import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.StoreException;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.UseFeatureLevel;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.PartitionCommand;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.Tiering;
import io.walrus.metadata.TieringCommand;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.observe.health.LocalFaults;
import io.walrus.node.segment.FakeMetadata;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.node.task.ManualScheduler;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class StoreRegistrationTest {
    private interface Fault {
        void before(String method) throws IOException;
    }

    private final FakeMetadata metadata = new FakeMetadata();
    private final ManualScheduler time = new ManualScheduler();
    private Fault fault = method -> {};
    @TempDir private Path dir;

    @BeforeEach
    void foundCluster() {
        metadata.apply(new MetadataCommand.FoundCluster("c", 1, 1));
        for (int id = 1; id <= 2; id++) {
            metadata.apply(
                    new MetadataCommand.RegisterNode(
                            new NodeMetadata(id, "h:" + id, "h", id, "s" + id, 1), ""));
        }
    }

    @Test
    void storeIsRecordedOnlyAfterTheUpgradeAndOnceItAnswers() {
        RemoteStore remote = start(1, "a", dir);
        assertThat(metadata.proposed()).isEmpty();

        refuse(".*");
        upgrade();
        assertThat(metadata.proposed()).isEmpty();
        assertThat(remote.problem()).contains("denied");

        refuse("create");
        time.advance(5_000);
        assertThat(remote.problem().orElseThrow()).startsWith("cannot write: denied");

        refuse("");
        time.advance(5_000);
        assertThat(remote.problem()).isEmpty();
        assertThat(dir.resolve("a").resolve(RemoteStore.markerOf(tiering().owner()))).exists();
    }

    @Test
    void otherLocationIsReportedAndNotRecorded() {
        upgrade();
        start(2, "a", dir);
        RemoteStore other = start(1, "b", dir);

        assertThat(metadata.proposed()).hasSize(1);
        assertThat(other.problem()).isEmpty();
        assertThat(LocalFaults.storeWarnings(1, metadata.view(), other))
                .singleElement()
                .asString()
                .contains("--object-store b", "store a");
    }

    @ParameterizedTest
    @CsvSource({
        "s3://bucket/a?sse=AES256, s3://bucket/a?sse=AES256",
        "s3://bucket/b?sse=AES256, s3://bucket/a"
    })
    void nodeUsesItsOwnParametersOnlyForTheSameBucketAndPrefix(String own, String expected) {
        upgrade();
        metadata.apply(new TieringCommand.UseObjectStore("s3://bucket/a", "x-n2"));
        List<String> opened = new ArrayList<>();
        RemoteStore.Opener opener =
                location -> {
                    opened.add(location);
                    return new DirectoryStore(dir);
                };
        var remote = new RemoteStore();
        remote.connect(
                new RemoteStore.Setup(
                        own, opener, lane -> Runnable::run, metadata::view, new Random(1)));

        assertThat(remote.mark(tiering(), Optional.empty())).isCompleted();

        assertThat(opened).containsExactly(expected);
    }

    @Test
    void nodeThatRecordedAnUnusedLocationCanCorrectIt() {
        upgrade();
        metadata.apply(new TieringCommand.UseObjectStore("typo", "x-n2"));
        start(2, "a", dir);

        assertThat(tiering().location()).isEqualTo("a");
    }

    @Test
    void directoryThatIsNotSharedIsNeverWritten() throws IOException {
        upgrade();
        start(2, "a", dir);
        Path own = Files.createDirectories(dir.resolve("other/a"));

        assertThat(start(1, "a", dir.resolve("other")).problem().orElseThrow()).contains("marker");
        assertThat(own).isEmptyDirectory();
    }

    @Test
    void markerOfAStoreInUseIsNotCreatedAgain() throws IOException {
        upgrade();
        start(1, "a", dir);
        beginUpload();
        Path mountPoint = Files.createDirectories(dir.resolve("unmounted/a"));

        RemoteStore restarted = start(1, "a", dir.resolve("unmounted"));

        assertThat(mountPoint).isEmptyDirectory();
        assertThat(restarted.problem().orElseThrow()).contains("marker");
    }

    @Test
    void refusedWritesAreReportedUntilOneSucceedsAlthoughReadsWork() {
        upgrade();
        RemoteStore remote = start(1, "a", dir);
        refuse("create");
        assertThat(remote.call(RemoteStore.Lane.BACKGROUND, store -> store.create("k")))
                .isCompletedExceptionally();
        time.advance(60_000);
        assertThat(remote.problem()).contains("cannot write: denied");
        assertThat(remote.errors()).isBetween(1L, remote.requests() - 1);

        refuse("");
        time.advance(5_000);
        assertThat(remote.problem()).isEmpty();
    }

    @Test
    void hangingRequestIsReportedWhileItLasts() {
        upgrade();
        RemoteStore remote = start(1, "a", dir);
        fault =
                method -> {
                    if (method.equals("list")) {
                        time.advance(11_000);
                        assertThat(remote.problem().orElseThrow()).contains("no answer");
                    }
                };
        assertThat(remote.call(RemoteStore.Lane.READS, store -> store.list(""))).isCompleted();
        assertThat(remote.problem().orElseThrow()).contains("took more than");

        refuse("");
        time.advance(5_000);
        assertThat(remote.problem()).isEmpty();
    }

    private void refuse(String methods) {
        fault =
                method -> {
                    if (method.matches(methods)) {
                        throw new StoreException(StoreException.Kind.REFUSED, "denied");
                    }
                };
    }

    private void upgrade() {
        metadata.apply(new UseFeatureLevel(FeatureLevel.SAFEGUARDS));
        time.advance(60_000);
    }

    private void beginUpload() {
        var placement = MetadataCommand.Placement.single(1);
        metadata.apply(
                new PartitionCommand.CreatePartitionedTopic(
                        "t",
                        List.of(placement),
                        0,
                        Optional.empty(),
                        new TreeMap<>(Map.of(TopicSettings.REMOTE_STORAGE, "true"))));
        TopicMetadata topic = metadata.view().topic("t").orElseThrow();
        var segment = new SegmentId("t", 1);
        metadata.apply(
                new MetadataCommand.RollOver(
                        segment, topic.epoch(), "s1", 1, CursorPosition.START, placement));
        metadata.apply(
                new TieringCommand.BeginUpload(
                        tiering().owner() + "/1",
                        new Tiering.Upload(1, 1, segment, topic.id(), 0)));
        assertThat(tiering().uploads()).hasSize(1);
    }

    private Tiering tiering() {
        return metadata.view().tiering().orElseThrow();
    }

    private RemoteStore start(int node, String location, Path mount) {
        var remote = new RemoteStore();
        remote.connect(
                new RemoteStore.Setup(
                        location,
                        name -> new DirectoryStore(mount.resolve(name)),
                        lane -> Runnable::run,
                        metadata::view,
                        new Random(node)));
        remote.wrap(this::faulty);
        tickerOf(new StoreRegistration(node, metadata, remote, time)).start(time, 100);
        time.advance(60_000);
        return remote;
    }

    private ObjectStore faulty(ObjectStore store) {
        return StoreInterceptor.around(store, (method, arguments) -> fault.before(method));
    }
}
