package io.walrus.node.segment.tiering;

import static io.walrus.node.segment.tiering.TieredNodes.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.internal.store.ObjectStore;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.Tiering;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.segment.compaction.OldSegments;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.report.ScrubReport;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ObjectScrubTest {
    private static final int SEGMENTS = 20;

    /** At this rate, the budget is enough for every object. */
    private static final long FAST = 8 << 20;

    /** At this rate, it is enough for 15 of them. */
    private static final long SLOW = 16 << 10;

    private final List<String> requests = new ArrayList<>();
    private TieredNodes nodes;
    private List<String> keys;
    private String refusedKey = "none";
    private boolean listsNothing;

    @BeforeEach
    void upload(@TempDir Path dir) throws IOException {
        nodes = new TieredNodes(dir, 1, new OldSegments(2, 1, 1_000, 1));
        for (int i = 0; i < SEGMENTS; i++) {
            nodes.seal(TOPIC);
        }
        nodes.runFor(10_000);
        keys = IntStream.rangeClosed(1, SEGMENTS).mapToObj(at -> nodes.copy(at).key()).toList();
        nodes.store(1).remote().wrap(this::watched);
    }

    @AfterEach
    void stop() {
        nodes.close();
    }

    @Test
    void passesStayWithinTheirBudgetAndReadEveryObjectInTurn() {
        int manifests = fold().size();
        ObjectScrub scrub = nodes.newScrub(SLOW);
        var all = new HashSet<String>();
        for (int pass = 0; pass < 3; pass++) {
            requests.clear();
            ScrubReport.Store found = run(scrub);

            assertThat(found.objects()).isEqualTo(SEGMENTS + manifests);
            assertThat(found.readObjects()).isBetween(1L, 15L);
            assertThat(requests).hasSize(2 + manifests + (int) found.readObjects());
            all.addAll(requests);
        }
        assertThat(all).containsAll(keys);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onePassFindsEveryLostOrShortPiece(boolean isLost) throws IOException {
        fold();
        List<String> bad = keys.subList(1, SEGMENTS - 1);
        for (String key : bad) {
            if (isLost) {
                nodes.objects.delete(key);
            } else {
                nodes.objects.replace(key, new byte[10]);
            }
        }

        assertThat(run(nodes.newScrub(SLOW)).damagedObjects()).isEqualTo(bad.size());
        assertThat(missing()).isEqualTo(bad);
    }

    @Test
    void lostManifestIsFound() throws IOException {
        String manifest = fold().get(0);
        nodes.objects.delete(manifest);

        assertThat(run(nodes.newScrub(FAST)).lastDamaged()).contains(manifest);
    }

    @Test
    void damagedObjectWithReplicasIsUploadedAgain() throws IOException {
        byte[] bytes = nodes.objects.read(keys.get(0));
        bytes[20] ^= 1;
        nodes.objects.replace(keys.get(0), bytes);
        ObjectScrub scrub = nodes.newScrub(FAST);

        assertThat(run(scrub).damagedObjects()).isOne();
        nodes.runFor(5_000);

        assertThat(nodes.copy(1).key()).isNotEqualTo(keys.get(0));
        assertThat(run(scrub).damagedObjects()).isZero();
    }

    @Test
    void incompleteListingIsNotALoss() {
        listsNothing = true;

        assertThat(run(nodes.newScrub(SLOW)).damagedObjects()).isZero();
    }

    @Test
    void refusedObjectIsSkippedAndNotMarked() {
        refusedKey = keys.get(0);

        ScrubReport.Store found = run(nodes.newScrub(FAST));

        assertThat(found.objects()).isEqualTo(SEGMENTS - 1);
        assertThat(found.skippedObjects()).isOne();
        assertThat(found.problem()).contains("segment 1 of orders: archived");
        assertThat(missing()).isEmpty();
    }

    @Test
    void passWaitsWhileTheStoreIsNotMounted() throws IOException {
        byte[] bytes = nodes.objects.read(keys.get(0));
        nodes.objects.delete(keys.get(0));
        nodes.objects.delete(RemoteStore.markerOf("own"));
        ObjectScrub scrub = nodes.newScrub(FAST);
        scrub.start();
        nodes.runFor(300_000);
        assertThat(scrub.report().orElseThrow().isRunning()).isTrue();
        assertThat(missing()).isEmpty();

        nodes.objects.create(keys.get(0), bytes);
        nodes.objects.create(RemoteStore.markerOf("own"), new byte[1]);

        assertThat(run(scrub).readObjects()).isEqualTo(SEGMENTS);
    }

    private ScrubReport.Store run(ObjectScrub scrub) {
        scrub.start();
        for (int step = 0; scrub.report().orElseThrow().isRunning(); step++) {
            assertThat(step).isLessThan(6_000);
            nodes.runFor(100);
        }
        return scrub.report().orElseThrow();
    }

    /** Returns the keys of the manifests, once the replaced ones are deleted. */
    private List<String> fold() {
        nodes.set(TOPIC, TopicSettings.LOCAL_RETENTION_MILLIS, "0");
        nodes.runFor(300_000);
        List<String> manifests =
                copies().stream().filter(RemoteCopy::isManifest).map(RemoteCopy::key).toList();
        assertThat(manifests).isNotEmpty();
        return manifests;
    }

    private List<String> missing() {
        return copies().stream().filter(RemoteCopy::isMissing).map(RemoteCopy::key).toList();
    }

    private List<RemoteCopy> copies() {
        return Tiering.copiesOf(List.of(nodes.topic(TOPIC))).toList();
    }

    private ObjectStore watched(ObjectStore store) {
        InvocationHandler handler =
                (proxy, method, arguments) -> {
                    String key = arguments == null ? "" : arguments[0].toString();
                    requests.add(key);
                    if (key.equals(refusedKey)) {
                        throw new IOException("archived");
                    }
                    try {
                        return listsNothing && method.getName().equals("list")
                                ? List.of()
                                : method.invoke(store, arguments);
                    } catch (InvocationTargetException failed) {
                        throw failed.getTargetException();
                    }
                };
        return (ObjectStore)
                Proxy.newProxyInstance(
                        getClass().getClassLoader(), new Class<?>[] {ObjectStore.class}, handler);
    }
}
