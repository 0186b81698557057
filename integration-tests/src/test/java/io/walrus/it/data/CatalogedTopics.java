package io.walrus.it.data;

import static io.walrus.it.data.FixedCluster.STORE;
import static io.walrus.it.data.PackedTopics.HISTORY;
import static io.walrus.it.kafka.KafkaClients.TIMEOUT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonObject;
import io.walrus.metadata.CatalogCheckpoint;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * The topics that use what 0.6.0 added to object stores: catalog checkpoints, merged segments with
 * both replicas and a manifest, and recorded deletions. A release {@linkplain #write writes} them,
 * and every later version must pass the {@linkplain #check check}.
 */
final class CatalogedTopics {
    static final List<String> NAMES = List.of("mirrored");

    private static final String UPLOAD = "remote.storage.enable=true local.retention.ms=-1";

    /** The deleted topic whose object the release had begun to delete when it was killed. */
    private static final String DOOMED = "doomed";

    /** That topic's catalog, as an attach has read it just before the topic was deleted. */
    private static final Path OUTDATED = STORE.resolveSibling("outdated-catalog");

    /** Deleting an object takes three claims, and merging waits for a minute. */
    private static final Duration SLOW_WORK = Duration.ofMinutes(4);

    private final FixedCluster members;

    CatalogedTopics(FixedCluster members) {
        this.members = members;
    }

    void write() throws IOException {
        upload("mirrored", HISTORY);
    }

    private void upload(String topic, List<String> values) throws IOException {
        members.ok("REGISTER " + topic);
        members.ok("CONFIG " + topic + " " + UPLOAD);
        for (String value : values) {
            members.ok("PUT " + topic + " " + value);
            members.ok("ROLL " + topic);
        }
    }

    /**
     * Deletes a topic, but keeps the cluster from deleting its object, by putting that inside a
     * directory with its name. Call this after the cluster's last change of name.
     */
    BlockedDeletion blockDeletion() throws IOException {
        Path object = uploadAndFind(DOOMED);
        Path witness = uploadAndFind("witness");
        Path key = STORE.relativize(object);
        Path catalogs = STORE.resolve(key.getName(0)).resolve("catalog").resolve(key.getName(1));
        copyFiles(catalogs, OUTDATED.resolve(STORE.relativize(catalogs)));

        members.ok("DELETE " + DOOMED);
        Path aside = Files.move(object, OUTDATED.resolve("object"));
        Files.move(aside, Files.createDirectory(object).resolve("object"));
        members.ok("DELETE witness");
        return new BlockedDeletion(object, witness, catalogs);
    }

    /**
     * @param witness an object that became garbage later, so its deletion begins no earlier
     */
    record BlockedDeletion(Path object, Path witness, Path catalogs) {

        void awaitBegun() {
            await().atMost(SLOW_WORK)
                    .until(() -> Files.notExists(witness) && Files.notExists(catalogs));
        }

        /** Leaves the files as if the nodes had been killed just before the deletion. */
        void unblockAfterKill() throws IOException {
            Path aside = Files.move(object.resolve("object"), OUTDATED.resolve("object"));
            Files.delete(object);
            Files.move(aside, object);
        }
    }

    private Path uploadAndFind(String topic) throws IOException {
        String value = "entry of " + topic;
        upload(topic, List.of(value));
        new ObjectTopics(members).awaitCatalogOf(topic);
        return ObjectTopics.objectWith(value);
    }

    void awaitMerge() {
        await().atMost(SLOW_WORK)
                .until(() -> !state().getJsonObject("merged_segments", JsonObject.of()).isEmpty());
    }

    /**
     * @param store the directory of the object store
     */
    static void checkMetadata(ClusterMetadata stored, Path store) throws IOException {
        TopicMetadata mirrored = stored.topic("mirrored").orElseThrow();
        assertThat(mirrored.segments())
                .filteredOn(SegmentMetadata::isUploaded)
                .anyMatch(one -> one.remote().orElseThrow().isManifest() && !one.isOffloaded())
                .noneMatch(one -> CatalogCheckpoint.isUnlisted(stored, mirrored, one));
        assertThat(CatalogCheckpoint.of(stored, mirrored).map(CatalogCheckpoint::endOffset))
                .contains((long) HISTORY.size());
        assertThat(stored.tiering().orElseThrow().deleting())
                .map(store::resolve)
                .anySatisfy(object -> assertThat(object).content(ISO_8859_1).contains(DOOMED));
    }

    /** An attach must not rely on the object, although it is still there. */
    void checkDeletionStopsAnAttach() throws IOException {
        List<Path> restored = copyFiles(OUTDATED, STORE);
        String cluster = "--cluster=" + STORE.relativize(restored.get(0)).getName(0);
        assertThatIOException()
                .isThrownBy(() -> members.run("store", "attach", STORE.toString(), DOOMED, cluster))
                .withMessageContaining("has begun to delete it");
        for (Path catalog : restored) {
            Files.deleteIfExists(catalog);
        }
    }

    /** Reads the merged segment from its replicas, and then through its manifest. */
    void check() throws IOException {
        checkEntries();
        members.ok("CONFIG mirrored local.retention.ms=0");
        await().atMost(TIMEOUT)
                .until(() -> state().getJsonObject("tiers").getLong("local_bytes") == 0);
        checkEntries();
    }

    void checkEntries() throws IOException {
        assertThat(members.run("tail", "mirrored", "--from=beginning").lines()).isEqualTo(HISTORY);
    }

    private JsonObject state() throws IOException {
        return new JsonObject(members.askUntilThereIsALeader(0, "STATE mirrored"));
    }

    /** Returns the copies. */
    private static List<Path> copyFiles(Path from, Path to) throws IOException {
        List<Path> names;
        try (Stream<Path> files = Files.walk(from)) {
            names = files.filter(Files::isRegularFile).map(from::relativize).toList();
        }
        for (Path name : names) {
            Files.createDirectories(to.resolve(name).getParent());
            Files.copy(from.resolve(name), to.resolve(name));
        }
        return names.stream().map(to::resolve).toList();
    }
}
