package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.internal.store.DirectoryStore;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.ReadRule;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TrimPoint;
import io.walrus.node.command.store.AttachPlan;
import io.walrus.node.command.store.StoreAccess;
import io.walrus.node.command.store.StoreContents;
import io.walrus.node.storage.remote.AttachedStores;
import io.walrus.node.storage.remote.CatalogKey;
import io.walrus.node.storage.remote.ObjectKey;
import io.walrus.node.storage.remote.PartitionCatalog;
import io.walrus.node.storage.remote.RemoteStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands report what a location really holds, even if it is a moved or incomplete copy. */
final class ScriptedCopiedStoreTest {
    private final Timeline time = new Timeline(1, Optional.empty());
    @TempDir private Path dir;
    private int copies;

    @Test
    void absentOrShortObjectIsAGap() {
        run(
                tiered -> {
                    tiered.offload(3);
                    Map<String, byte[]> objects = objectsOf(tiered);
                    assertThat(planOf(tiered, objects, Map.of()))
                            .matches(plan -> plan.gaps().isEmpty() && plan.warnings().isEmpty());

                    objects.remove(tiered.checks.referenced().first());
                    objects.put(tiered.checks.referenced().last(), new byte[10]);

                    assertThat(planOf(tiered, objects, Map.of()).gaps())
                            .containsExactly(gap(0, 1), gap(4, 5));
                });
    }

    @Test
    void foldedSegmentLosesOnlyItsAbsentPiece() {
        run(
                tiered -> {
                    tiered.offload(16);
                    tiered.awaitManifest();
                    time.runFor(30_000);
                    String manifest = tiered.awaitManifest();
                    Map<String, byte[]> objects = objectsOf(tiered);
                    objects.remove(manifest);
                    assertThat(planOf(tiered, objects, Map.of()).gaps())
                            .as("with a manifest that can be rebuilt")
                            .isEmpty();

                    String piece = tiered.checks.piecesOf(manifest).get(1);
                    tiered.store.lose(piece);
                    TieredScript other = tiered.startEmpty().attachFrom(tiered);

                    int end = 2 * ObjectKey.parse(piece).orElseThrow().first();
                    other.written.subList(end - 2, end).clear();
                    other.assertEveryNodeReadsAll();
                    tiered.store.repair();
                });
    }

    @Test
    void objectsThatNoCatalogListsAreReported() {
        run(
                tiered -> {
                    tiered.offload(1);
                    Map<String, byte[]> earlier = objectsOf(tiered);
                    tiered.offload(2);
                    Map<String, byte[]> objects = objectsOf(tiered);
                    objects.keySet().removeIf(key -> CatalogKey.parse(key).isPresent());
                    objects.putAll(earlier);
                    objects.put(tiered.owner() + "/99/0/1-1-0123456789abcdef", new byte[10]);

                    assertThat(planOf(tiered, objects, Map.of()).warnings())
                            .satisfiesExactly(
                                    later ->
                                            assertThat(later)
                                                    .contains("from offset 2", "2 later segments"),
                                    other ->
                                            assertThat(other)
                                                    .contains(
                                                            "1 partition without a catalog",
                                                            "/99/"));
                });
    }

    @Test
    void historyThatWasAttachedBeforeIsFoundWhereverItIs() {
        run(
                first -> {
                    first.offload(2);
                    TieredScript second = first.startEmpty().attachFrom(first);
                    second.offload(1);
                    Map<String, byte[]> all = objectsOf(second);
                    Map<String, byte[]> ofSecond = objectsOf(second);
                    ofSecond.keySet().removeIf(key -> key.startsWith(first.owner() + "/"));

                    AttachPlan moved = planOf(second, all, Map.of());
                    assertThat(attachedLocationsOf(moved))
                            .containsExactly(moved.location(), moved.location());
                    assertThat(moved.warnings()).isEmpty();

                    all.remove(first.checks.referenced().first());
                    AttachPlan apart = planOf(second, ofSecond, all);
                    assertThat(attachedLocationsOf(apart)).containsExactly("s3://simulated/walrus");
                    assertThat(apart.gaps()).containsExactly(gap(0, 1));

                    AttachPlan unreachable = planOf(second, ofSecond, Map.of());
                    assertThat(unreachable.gaps()).isEmpty();
                    assertThat(unreachable.warnings())
                            .singleElement()
                            .asString()
                            .contains("s3://simulated/walrus, which could not be checked");
                });
    }

    @Test
    void copyWithoutTheFormerOwnersMarkerIsNotPreferred() throws IOException {
        String object = "former/1/0/1-1-0123456789abcdef";
        String marker = RemoteStore.markerOf("former");
        DirectoryStore original = directoryWith(Map.of(object, new byte[10], marker, new byte[1]));
        DirectoryStore copy = directoryWith(Map.of(object, new byte[10]));
        addCatalog(copy, "a", 1, "orders", "/original#former");

        AttachPlan plan =
                AttachPlan.read(accessTo(copy, location -> original), Optional.of("a"), Map.of());

        assertThat(attachedLocationsOf(plan)).containsExactly("/original");
        assertThat(plan.warnings()).singleElement().asString().contains("lacks " + marker);
    }

    @Test
    void emptyDirectoryNeedsNoCatalog() throws IOException {
        DirectoryStore store = directoryWith(Map.of("a/3/0/1-1-0123456789abcdef", new byte[10]));
        addCatalog(store, "a", 1, "orders", "a");
        Files.createDirectories(Path.of(store.toString(), "a/2/0"));
        Files.createDirectories(Path.of(store.toString(), "a/4"));

        StoreContents contents = StoreContents.read(accessTo(store, location -> store));

        assertThat(contents.clusters().get(0).uncataloged()).containsExactly("a/3/");
    }

    @Test
    void attachDoesNotListTheObjectsOfOtherTopicsOrClusters() throws IOException {
        DirectoryStore store = directoryWith(Map.of());
        addCatalog(store, "a", 1, "orders", "a");
        addCatalog(store, "a", 2, "other", "a");
        addCatalog(store, "b", 1, "orders", "b");
        for (String prefix : List.of("a/2", "b/1", "unrelated/files")) {
            // Unlike a lack of permissions, this also fails a listing by root.
            Path loop = Files.createDirectories(Path.of(store.toString(), prefix)).resolve("loop");
            Files.createSymbolicLink(loop, loop);
        }
        StoreAccess access = accessTo(store, location -> store);

        AttachPlan plan = AttachPlan.read(access, Optional.of("a"), Map.of("orders", "copy"));

        assertThat(plan.gaps()).containsExactly("the offsets 0 to 1 of orders@0");
    }

    @Test
    void unreachableLocationIsNotTriedForEachPartition() throws IOException {
        DirectoryStore store = directoryWith(Map.of());
        addCatalog(store, "a", 1, "orders", "/away#a");
        addCatalog(store, "a", 2, "other", "/away#a");
        var attempts = new ArrayList<String>();
        RemoteStore.Opener unreachable =
                location -> {
                    attempts.add(location);
                    throw new IOException("timed out");
                };

        StoreContents contents = StoreContents.read(accessTo(store, unreachable));

        assertThat(attempts).containsExactly("/away");
        assertThat(contents.clusters().get(0).topics())
                .flatMap(StoreContents.History::warnings)
                .hasSize(2)
                .allMatch(warning -> warning.contains("timed out"));
    }

    /** Adds a topic with one row, but not that row's object. */
    private static void addCatalog(
            DirectoryStore store, String owner, long id, String name, String objectOwner)
            throws IOException {
        String random = "0123456789abcdef";
        var copy =
                RemoteCopy.of(new ObjectKey(objectOwner, id, 1, 1, random).toString(), 10, 5, 2, 0);
        var size = new SegmentSize(2, 10, 0, 0);
        var row = new PartitionCatalog.Row(1, 0, 1, size, Optional.empty(), Optional.of(copy));
        var topic =
                new PartitionCatalog.Topic(
                        name,
                        id,
                        1,
                        new TreeMap<>(),
                        ReadRule.AS_NODE,
                        0,
                        RetentionRule.EVERYTHING);
        var start = new TrimPoint(0, CursorPosition.START);
        var catalog =
                new PartitionCatalog(
                        owner, List.of(), topic, 0, false, start, List.of(row), new TreeMap<>());
        store.create(new CatalogKey(owner, id, 1, random).toString(), catalog.encode());
    }

    private static StoreAccess accessTo(DirectoryStore store, RemoteStore.Opener others) {
        return new StoreAccess(
                store.toString(), new AttachedStores(others).beside(store), Runnable::run);
    }

    private void run(Consumer<TieredScript> steps) {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.cluster.levels.upgrade(FeatureLevel.NEWEST);
                    steps.accept(tiered);
                });
    }

    /** Reads a directory with the copied objects, while the original location has the others. */
    private AttachPlan planOf(
            TieredScript source, Map<String, byte[]> copied, Map<String, byte[]> original) {
        try {
            StoreAccess access =
                    accessTo(directoryWith(copied), location -> directoryWith(original));
            return AttachPlan.read(access, Optional.of(source.owner()), Map.of());
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private DirectoryStore directoryWith(Map<String, byte[]> objects) throws IOException {
        var store = new DirectoryStore(dir.resolve("copy-" + ++copies));
        for (Map.Entry<String, byte[]> object : objects.entrySet()) {
            store.create(object.getKey(), object.getValue());
        }
        return store;
    }

    private static Map<String, byte[]> objectsOf(TieredScript tiered) {
        var objects = new TreeMap<String, byte[]>();
        for (String key : tiered.store.keys()) {
            tiered.store.stored(key).ifPresent(bytes -> objects.put(key, bytes));
        }
        return objects;
    }

    private static List<String> attachedLocationsOf(AttachPlan plan) {
        return plan.topics().values().stream()
                .flatMap(topic -> topic.partitions().values().stream())
                .flatMap(PartitionCatalog::copies)
                .filter(RemoteCopy::isAttached)
                .map(RemoteCopy::location)
                .toList();
    }

    private static String gap(long first, long last) {
        return "the offsets %s to %s of %s@0".formatted(first, last, Script.TOPIC);
    }
}
