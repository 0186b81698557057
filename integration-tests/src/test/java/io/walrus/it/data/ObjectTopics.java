package io.walrus.it.data;

import static io.walrus.it.kafka.KafkaClients.TIMEOUT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.walrus.it.process.NodeUnderTest;
import io.walrus.it.process.Wire;
import io.walrus.it.released.Release;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.Tiering;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;

/**
 * The topics that use what 0.5.0 added to object stores: claims, catalogs, attached keys and
 * slices. A release {@linkplain #write writes} them, and every later version must pass the
 * {@linkplain #check check}.
 */
final class ObjectTopics {
    static final List<String> NAMES = List.of("attached", "sliced");

    /** The object store of another cluster, which no longer exists. */
    private static final Path LOST_STORE = FixedCluster.STORE.resolveSibling("lost-store");

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String OFFLOAD = "remote.storage.enable=true local.retention.ms=0";
    private static final int SHEETS = 80;
    private static final int DAMAGED_SHEET = 9;

    private final FixedCluster members;

    ObjectTopics(FixedCluster members) {
        this.members = members;
    }

    /** Writes the entries. Their segments must age for a minute before {@link #sliceAndClaim}. */
    void write() throws IOException {
        members.ok("REGISTER sliced");
        for (int number = 0; number < SHEETS; number++) {
            members.ok("PUT sliced " + sheet(number));
            members.ok("ROLL sliced");
        }
        writeLostStore();
        members.run("store", "attach", LOST_STORE.toString(), "history", "--as=attached");
    }

    private void writeLostStore() throws IOException {
        List<String> flags =
                List.of(
                        "--data-dir=" + Files.createTempDirectory("lost-node"),
                        "--client-port=0",
                        "--raft-port=0",
                        "--object-store=" + Files.createDirectory(LOST_STORE));
        try (var lost = NodeUnderTest.launch(Map.of(), flags)) {
            lost.awaitReady();
            try (var wire = new Wire(lost.clientPort())) {
                assertThat(wire.ask("CREATE history 2 0 as-cluster " + OFFLOAD)).startsWith("{");
                for (String request :
                        List.of("PUT history@0 left", "PUT history@1 right", "ROLL history")) {
                    assertThat(wire.ask(request)).as(request).isEqualTo("OK");
                }
            }
            eventually(
                    () ->
                            assertThat(entryCounts(list(LOST_STORE).path(0)))
                                    .isEqualTo(Map.of("history", 2)));
        }
    }

    /**
     * Gives up one entry of a merged object, which leaves slices. The cluster then takes a new
     * name, so that it has adopted, attached and own objects.
     */
    void sliceAndClaim() throws IOException {
        eventually(() -> assertThat(json("STATE sliced").path("merged_segments")).isNotEmpty());
        members.ok("CONFIG sliced " + OFFLOAD);
        awaitOffloaded("sliced", SHEETS - 1);
        damageObjectWith(sheet(DAMAGED_SHEET));
        json("SCRUB start");
        eventually(
                () -> assertThat(json("MISSING sliced").at("/segments/0/entries").asInt()).isOne());
        members.run("cluster", "accept-loss", "--yes");

        members.run("store", "claim", "--adopt-objects", "--yes");
        members.ok("PUT attached@0 own");
        members.ok("ROLL attached@0");
        awaitOffloaded("attached@0", 1);
        checkEntries();
    }

    private static void damageObjectWith(String value) throws IOException {
        Path file = objectWith(value);
        String bytes = Files.readString(file, ISO_8859_1);
        Files.writeString(file, bytes.replace(value, "?".repeat(value.length())), ISO_8859_1);
    }

    static Path objectWith(String value) throws IOException {
        try (Stream<Path> files = Files.walk(FixedCluster.STORE)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                if (Files.readString(file, ISO_8859_1).contains(value)) {
                    return file;
                }
            }
        }
        throw new IOException("expected an object with the uncompressed text '" + value + "'");
    }

    /** Returns the number of uploaded entries in each tiered topic of the cluster. */
    private Map<String, Integer> uploaded() {
        var counts = new HashMap<>(Map.of("attached", 3, "sliced", SHEETS - 1, "uploaded", 1));
        counts.put("folded", PackedTopics.HISTORY.size());
        if (members.release().isAtLeast(Release.V0_6_0)) {
            counts.put("mirrored", PackedTopics.HISTORY.size());
        }
        return counts;
    }

    /** Waits until a catalog lists the topic's only entry. */
    void awaitCatalogOf(String topic) {
        eventually(() -> assertThat(entryCounts(renamedCluster())).containsEntry(topic, 1));
    }

    void awaitCatalogs() {
        eventually(() -> assertThat(entryCounts(renamedCluster())).isEqualTo(uploaded()));
    }

    /** Checks the claims, and which objects the cluster may delete. */
    static void checkMetadata(ClusterMetadata stored) {
        Tiering tiering = stored.tiering().orElseThrow();
        assertThat(tiering.claims().tokens()).isNotEmpty();
        assertThat(copiesOf(stored, "sliced"))
                .filteredOn(RemoteCopy::isSlice)
                .isNotEmpty()
                .allMatch(copy -> tiering.owns(copy.key()) && !tiering.isBelowOwner(copy.key()));
        assertThat(copiesOf(stored, "attached"))
                .filteredOn(copy -> !tiering.owns(copy.key()))
                .map(RemoteCopy::location)
                .containsExactly(LOST_STORE.toString(), LOST_STORE.toString());
    }

    private static Stream<RemoteCopy> copiesOf(ClusterMetadata stored, String topic) {
        return stored.partitionsOf(topic).stream()
                .flatMap(partition -> partition.segments().stream())
                .flatMap(segment -> segment.remote().stream());
    }

    /** Checks that every entry is there, and that appends and uploads continue. */
    void check() throws IOException {
        checkEntries();
        members.run("put", "sliced", "--expect-offset=" + SHEETS, "continued");
        members.ok("PUT attached@1 continued");
        members.ok("ROLL attached@1");
        awaitOffloaded("attached@1", 1);
        assertThat(entries("attached", 1)).containsExactly("0 right", "1 continued");
        assertThat(json("HEALTH").findValuesAsText("code"))
                .noneMatch(code -> code.contains("store"));
    }

    /** Attaches everything that the release has uploaded to an empty cluster, and checks it. */
    void attachAndCheck() throws IOException {
        JsonNode released = renamedCluster();
        assertThat(entryCounts(released)).isEqualTo(uploaded());
        assertThat(released.findValues("gaps"))
                .filteredOn(gaps -> !gaps.isEmpty())
                .singleElement()
                .asString()
                .contains("sliced@0");
        members.run(
                "store",
                "attach",
                FixedCluster.STORE.toString(),
                "--cluster=" + released.path("cluster").asText(),
                "--skip-lost");
        assertThat(members.run("tail", "folded", "--from=beginning").lines())
                .isEqualTo(PackedTopics.HISTORY);
        assertThat(entries("uploaded", 0)).containsExactly("0 also local");
        check();
    }

    private void checkEntries() {
        assertThat(entries("attached", 0)).containsExactly("0 left", "1 own");
        assertThat(entries("attached", 1)).containsExactly("0 right");
        assertThat(entries("sliced", 0))
                .isEqualTo(
                        IntStream.range(0, SHEETS)
                                .filter(number -> number != DAMAGED_SHEET)
                                .mapToObj(number -> number + " " + sheet(number))
                                .toList());
    }

    private static String sheet(int number) {
        return "sheet " + number + ".";
    }

    private List<String> entries(String topic, int partition) {
        return members.kafka().readAll(topic, partition).stream()
                .map(record -> record.offset() + " " + record.value())
                .toList();
    }

    private void awaitOffloaded(String partition, int lastOffset) throws IOException {
        String place = members.askUntilThereIsALeader(0, "LOCATE " + partition + " " + lastOffset);
        String segment = place.split(" ", 3)[1];
        eventually(
                () -> {
                    JsonNode state = json("STATE " + partition);
                    assertThat(state.path("offloaded_segments"))
                            .map(JsonNode::asText)
                            .contains(segment);
                    assertThat(state.at("/tiers/local_bytes").asText()).isEqualTo("0");
                });
    }

    private JsonNode renamedCluster() throws IOException {
        JsonNode clusters = list(FixedCluster.STORE);
        for (JsonNode cluster : clusters) {
            if (!cluster.path("former_names").isEmpty()) {
                return cluster;
            }
        }
        throw new AssertionError("expected a cluster with a former name in " + clusters);
    }

    private static Map<String, Integer> entryCounts(JsonNode cluster) {
        var counts = new HashMap<String, Integer>();
        for (JsonNode topic : cluster.path("topics")) {
            counts.put(topic.path("topic").asText(), topic.path("offsets").asInt());
        }
        return counts;
    }

    private JsonNode list(Path store) throws IOException {
        return JSON.readTree(members.run("store", "list", store.toString(), "--output=json"));
    }

    private JsonNode json(String request) throws IOException {
        return JSON.readTree(members.askUntilThereIsALeader(0, request));
    }

    /** Listing a store fails until a cluster has written to it. */
    private static void eventually(ThrowingRunnable check) {
        await().atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .ignoreExceptionsInstanceOf(IOException.class)
                .untilAsserted(check);
    }
}
