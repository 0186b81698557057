package io.walrus.it.data;

import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.walrus.it.data.AcknowledgedEntries.Group;
import io.walrus.it.data.AcknowledgedEntries.Numbered;
import io.walrus.it.data.AcknowledgedEntries.Topic;
import io.walrus.it.data.AcknowledgedEntries.Trimmed;
import io.walrus.it.released.Release;
import io.walrus.node.storage.directory.ClusterRecovery;
import java.io.IOException;
import java.io.InputStream;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Today's nodes open the directories and backups of released nodes, find everything in them, and
 * continue.
 */
@Tag("slow")
class ReleasedNodesTest {

    private static final ObjectMapper JSON = new ObjectMapper();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path dir;

    private FixedCluster members;
    private int asked;
    private Release release;

    @ParameterizedTest
    @ValueSource(
            strings = {
                "b1f7dec/one-node",
                "b1f7dec/three-nodes",
                "ee2936d/three-nodes-killed",
                "0.2.0/three-nodes-killed",
                "0.3.0/three-nodes-killed",
                "0.4.0/three-nodes-killed",
                "0.5.0/three-nodes-killed",
                "0.6.0/three-nodes-killed"
            })
    void directoriesOfKilledNodesOpen(String name) throws Exception {
        findEverythingAndContinue(name);
    }

    @Test
    void directoriesOfStoppedNodesOpen() throws Exception {
        findEverythingAndContinue("ee2936d/three-nodes-stopped");
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0"})
    void backupIsRestored(String label) throws Exception {
        release = Release.of(label);
        AcknowledgedEntries promised = promisedBy(release.label() + "/three-nodes-killed");
        unpack(release.label() + "/backup");
        try (FixedCluster started = FixedCluster.embed(release, dir, 1, RecordTopics::nodeFlags)) {
            members = started;
            members.run("restore", dir.resolve("backup").toString());
            findEverything(promised, TransactionalTopics.CURSOR_AT_BACKUP);
        }
    }

    @Test
    void singleTopicOfAnOldBackupGetsItsKafkaOffsets() throws Exception {
        release = Release.V0_2_0;
        unpack("0.2.0/backup");
        try (FixedCluster started = FixedCluster.embed(release, dir, 1, RecordTopics::nodeFlags)) {
            members = started;
            members.run("restore", dir.resolve("backup").toString(), "--topic=orders", "--as=copy");
            assertThat(ask("COMMITS copy@0")).contains("\"shipping\":6");
            assertThat(ask("COMMITS copy@2")).contains("\"shipping\":8");
        }
    }

    /** Running nodes would write the checkpoints again, so this looks at the files. */
    @Test
    void metadataOfLevel12KeepsItsMeaning() throws Exception {
        unpack("0.6.0/three-nodes-killed", file -> file.matches("(node1|store)/.*"));
        try (ClusterRecovery killed = ClusterRecovery.open(dir.resolve("node1"))) {
            CatalogedTopics.checkMetadata(killed.stored().state(), dir.resolve("store"));
            CrashedJobs.checkMetadata(killed.stored().state());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.5.0", "0.6.0"})
    void objectStoreOfALostClusterIsAttached(String label) throws Exception {
        release = Release.of(label);
        unpack(release.label() + "/three-nodes-killed", file -> !file.startsWith("node"));
        try (FixedCluster empty = FixedCluster.embed(release, dir, 1, RecordTopics::nodeFlags)) {
            new ObjectTopics(empty).attachAndCheck();
            if (hasLevel12Formats()) {
                new CatalogedTopics(empty).checkEntries();
            }
        }
    }

    private void findEverythingAndContinue(String name) throws Exception {
        release = Release.of(name.substring(0, name.indexOf('/')));
        AcknowledgedEntries promised = promisedBy(name);
        unpack(name);
        boolean hasRecords = !promised.recordTopics().isEmpty();
        IntFunction<List<String>> flags = hasRecords ? RecordTopics::nodeFlags : id -> List.of();
        Map<String, Map<String, String>> entries = entriesOf(promised);
        try (FixedCluster started = FixedCluster.embed(release, dir, promised.members(), flags)) {
            members = started;
            if (hasLevel12Formats()) {
                checkWhatBackupsOmit();
            }
            findEverything(promised, TransactionalTopics.CURSOR_AT_KILL);
            if (hasPackedTopicsAndUsers()) {
                new PackedTopics(members).checkBatchesAreWhole();
            }
            checkEntries(entries);
            for (String topic : entries.keySet()) {
                for (int n = 0; n < members.count(); n++) {
                    String entry = "after the upgrade " + n;
                    entries.get(topic).put(placeOf("APPEND " + topic + " " + entry), entry);
                }
            }
            if (hasRecords) {
                checkBackupContinues();
            }
            members.stop();
        }
        if (hasObjectAndTenantTopics()) {
            try (ClusterRecovery stopped = ClusterRecovery.open(dir.resolve("node1"))) {
                ObjectTopics.checkMetadata(stopped.stored().state());
                TenantTopics.checkMetadata(stopped.stored().state());
            }
        }
        try (FixedCluster again = FixedCluster.embed(release, dir, promised.members(), flags)) {
            members = again;
            checkTopics(promised);
            checkEntries(entries);
            for (String topic : entries.keySet()) {
                for (int n = 0; n < members.count(); n++) {
                    assertThat(ask("GET " + topic)).isEqualTo("OK after the upgrade " + n);
                }
                assertThat(ask("GET " + topic)).isEqualTo("EMPTY");
            }
            for (Group group : promised.groups()) {
                assertThat(valuesOf(takeAll(group)))
                        .containsExactly(
                                "after the upgrade 0",
                                "after the upgrade 1",
                                "after the upgrade 2");
            }
            if (!promised.replicas().isEmpty()) {
                members.killOne();
                eventually(() -> checkEntries(entries));
            }
        }
    }

    private void findEverything(AcknowledgedEntries promised, int delegatedOffset)
            throws Exception {
        checkTopics(promised);
        checkEntries(entriesOf(promised));
        for (Map.Entry<String, Topic> topic : promised.topics().entrySet()) {
            checkCursors(topic.getKey(), topic.getValue());
            takeTheRest(topic.getKey(), topic.getValue());
        }
        for (Numbered append : promised.numbered()) {
            checkStoredOnce(append);
        }
        for (Group group : promised.groups()) {
            finishTheWork(group);
        }
        for (Trimmed topic : promised.trimmed()) {
            checkRetentionContinues(topic);
        }
        if (!promised.recordTopics().isEmpty()) {
            try (var records = new RecordTopics(members)) {
                assertThat(records.describe())
                        .containsExactlyInAnyOrderEntriesOf(promised.recordTopics());
                records.checkWorkContinues();
            }
        }
        if (hasTransactions()) {
            new TransactionalTopics(members).check(delegatedOffset);
        }
        if (hasPackedTopicsAndUsers()) {
            new PackedTopics(members).check();
            StoredPolicy.check(members);
        }
        if (hasObjectAndTenantTopics()) {
            new ObjectTopics(members).check();
            new TenantTopics(members).check();
        }
        if (hasLevel12Formats()) {
            try (var keyed = new KeyedTopics(members)) {
                keyed.check();
            }
            new CrashedJobs(members).check();
            new CatalogedTopics(members).check();
        }
    }

    private void checkWhatBackupsOmit() throws IOException {
        new CatalogedTopics(members).checkDeletionStopsAnAttach();
        new CrashedJobs(members).checkTakeoverIsNotRepeated();
        try (var keyed = new KeyedTopics(members)) {
            keyed.checkIndexIsUsed();
        }
    }

    private boolean hasTransactions() {
        return release.isAtLeast(Release.V0_3_0);
    }

    private boolean hasPackedTopicsAndUsers() {
        return release.isAtLeast(Release.V0_4_0);
    }

    private boolean hasObjectAndTenantTopics() {
        return release.isAtLeast(Release.V0_5_0);
    }

    private boolean hasLevel12Formats() {
        return release.isAtLeast(Release.V0_6_0);
    }

    /** The directory that the release backed this cluster up to takes the next backup. */
    private void checkBackupContinues() throws IOException {
        unpack(release.label() + "/backup");
        String backup = dir.resolve("backup").toString();
        members.run("backup", backup);
        members.run("backup", backup, "--verify");
    }

    private static Map<String, Map<String, String>> entriesOf(AcknowledgedEntries promised) {
        var entries = new LinkedHashMap<String, Map<String, String>>();
        promised.topics()
                .forEach((topic, was) -> entries.put(topic, new LinkedHashMap<>(was.entries())));
        return entries;
    }

    private void unpack(String name) throws IOException {
        unpack(name, file -> true);
    }

    private void unpack(String name, Predicate<String> isWanted) throws IOException {
        try (InputStream in =
                        ReleasedNodesTest.class.getResourceAsStream("/data/" + name + ".zip");
                ZipInputStream packed = new ZipInputStream(in)) {
            for (ZipEntry entry = packed.getNextEntry();
                    entry != null;
                    entry = packed.getNextEntry()) {
                if (isWanted.test(entry.getName())) {
                    Path file = dir.resolve(entry.getName());
                    Files.createDirectories(file.getParent());
                    Files.copy(packed, file);
                }
            }
        }
    }

    private static AcknowledgedEntries promisedBy(String name)
            throws IOException, URISyntaxException {
        return AcknowledgedEntries.read(
                Path.of(ReleasedNodesTest.class.getResource("/data/" + name + ".json").toURI()));
    }

    private void checkTopics(AcknowledgedEntries promised) throws IOException {
        var expected = new ArrayList<String>(promised.topics().keySet());
        promised.trimmed().forEach(trimmed -> expected.add(trimmed.topic()));
        if (!promised.recordTopics().isEmpty()) {
            expected.addAll(RecordTopics.NAMES);
        }
        if (hasTransactions()) {
            expected.addAll(TransactionalTopics.NAMES);
        }
        if (hasPackedTopicsAndUsers()) {
            expected.addAll(PackedTopics.NAMES);
        }
        if (hasObjectAndTenantTopics()) {
            expected.addAll(ObjectTopics.NAMES);
            expected.addAll(TenantTopics.NAMES);
        }
        if (hasLevel12Formats()) {
            expected.addAll(KeyedTopics.NAMES);
            expected.addAll(CrashedJobs.NAMES);
            expected.addAll(CatalogedTopics.NAMES);
        }
        assertThat(JSON.readValue(ask("TOPICS"), String[].class))
                .containsExactlyInAnyOrderElementsOf(expected);
        for (Map.Entry<String, Integer> topic : promised.replicas().entrySet()) {
            eventually(
                    () -> {
                        JsonNode state = state(topic.getKey());
                        assertThat(state.get("replicas_wanted").asInt())
                                .isEqualTo(Math.min(topic.getValue(), members.count()));
                        assertThat(state.get("missing_replicas")).as(state.toString()).isEmpty();
                    });
        }
    }

    /** Every topic has exactly these entries, at these places. */
    private void checkEntries(Map<String, Map<String, String>> expected) throws IOException {
        for (Map.Entry<String, Map<String, String>> topic : expected.entrySet()) {
            var found = new LinkedHashMap<String, String>();
            String end = "EMPTY";
            for (int segment = 1; end.equals("EMPTY"); segment++) {
                end = members.fetchSegment(topic.getKey(), segment, found);
            }
            assertThat(end).startsWith("ERR NO_SEGMENT");
            assertThat(List.copyOf(found.entrySet()))
                    .as(topic.getKey())
                    .isEqualTo(List.copyOf(topic.getValue().entrySet()));
        }
    }

    private void checkCursors(String topic, Topic was) throws IOException {
        JsonNode cursors = JSON.readTree(ask("CURSORS " + topic));
        assertThat(cursors).hasSize(was.cursors().size());
        String last = List.copyOf(was.entries().keySet()).stream().reduce("", (a, b) -> b);
        for (Map.Entry<String, String> cursor : was.cursors().entrySet()) {
            String name = topic + " " + cursor.getKey() + " ";
            assertThat(ask("CURSOR " + name.strip())).isEqualTo("OK " + cursor.getValue());
            assertThat(ask("COMMIT " + name + last)).isEqualTo("OK");
            assertThat(ask("CURSOR " + name.strip())).isEqualTo("OK " + last);
        }
        assertThat(state(topic).get("reads").asText()).isEqualTo(was.reads());
    }

    /** GET goes on where it stood. */
    private void takeTheRest(String topic, Topic was) throws IOException {
        List<String> entries = List.copyOf(was.entries().values());
        for (String entry : entries.subList(was.taken(), entries.size())) {
            assertThat(ask("GET " + topic)).isEqualTo("OK " + entry);
        }
        assertThat(ask("GET " + topic)).isEqualTo("EMPTY");
    }

    /** Sent again as a client does that has lost the reply: its segment, then where it went. */
    private void checkStoredOnce(Numbered append) throws IOException {
        String reply = members.ask(asked++, append.append());
        assertThat(reply.startsWith(FixedCluster.NO_LEADER) ? ask(append.find()) : reply)
                .as("%s again", append)
                .isEqualTo("OK " + append.place());
    }

    /**
     * Acknowledges one held entry and gives back the others, both with the receipts from before the
     * upgrade. Exactly the unfinished entries must follow, and after a redrive the dead letters.
     */
    private void finishTheWork(Group group) throws IOException {
        String name = group.topic() + " " + group.name();
        assertThat(
                        JSON.readValue(
                                ask("GROUP " + name), new TypeReference<Map<String, Object>>() {}))
                .containsAllEntriesOf(group.state());
        assertThat(ask("ACK " + name + " 1 " + group.held().get(0).receipt(""))).isEqualTo("OK");
        var unfinished = new ArrayList<Delivery>(group.waiting());
        for (Delivery held : group.held().subList(1, group.held().size())) {
            assertThat(ask("GIVEBACK " + name + " 0 1 " + held.receipt("(unhandled)")))
                    .startsWith("OK");
            unfinished.add(held.again());
        }
        List<Delivery> taken = takeAll(group);
        assertThat(taken).containsExactlyInAnyOrderElementsOf(unfinished);
        if (group.state().get("by_key").equals(true)) {
            assertThat(byKey(taken)).allSatisfy((key, values) -> assertThat(values).isSorted());
        }
        assertThat(JSON.readTree(ask("REDRIVE " + name)).get("returned").asInt())
                .isEqualTo(group.dead().size());
        assertThat(takeAll(group)).isEqualTo(group.dead());
    }

    private List<Delivery> takeAll(Group group) throws IOException {
        String name = group.topic() + " " + group.name();
        var all = new ArrayList<Delivery>();
        while (true) {
            List<Delivery> taken = Delivery.parse(ask("TAKE " + name + " 100 100000 600000 0"));
            if (taken.isEmpty()) {
                return all;
            }
            if (group.state().get("by_key").equals(true)) {
                assertThat(byKey(taken)).hasSameSizeAs(taken);
            }
            for (Delivery one : taken) {
                assertThat(ask("ACK " + name + " 1 " + one.receipt(""))).isEqualTo("OK");
            }
            all.addAll(taken);
        }
    }

    /** Groups the values by their first line, which holds the key. */
    private static Map<String, List<String>> byKey(List<Delivery> taken) {
        return valuesOf(taken).stream().collect(groupingBy(value -> value.split("\n")[0]));
    }

    private static List<String> valuesOf(List<Delivery> taken) {
        return taken.stream().map(Delivery::value).toList();
    }

    private void checkRetentionContinues(Trimmed was) throws IOException {
        String topic = was.topic();
        JsonNode state = state(topic);
        assertThat(state.get("retention").asText()).isEqualTo("unread");
        assertThat(state.get("first_segment").asInt()).isEqualTo(was.firstSegment());
        int removed = 0;
        for (JsonNode count : state.get("removed_segments")) {
            removed += count.asInt();
        }
        assertThat(removed).isEqualTo(was.removed());
        assertThat(ask("FETCH " + topic + " 1 0")).startsWith("ERR GONE");
        var found = new LinkedHashMap<String, String>();
        for (int segment = was.firstSegment();
                segment <= state.get("current_segment").asInt();
                segment++) {
            members.fetchSegment(topic, segment, found);
        }
        assertThat(found).isEqualTo(was.entries());

        int next = was.firstSegment() + 1;
        assertThat(ask("COMMIT " + topic + " reader " + next + " 0")).isEqualTo("OK");
        eventually(() -> assertThat(state(topic).get("first_segment").asInt()).isEqualTo(next));
    }

    private JsonNode state(String topic) throws IOException {
        return JSON.readTree(ask("STATE " + topic));
    }

    private static void eventually(ThrowingRunnable check) {
        await().atMost(Duration.ofSeconds(90))
                .pollDelay(Duration.ZERO)
                .pollInSameThread()
                .untilAsserted(check);
    }

    private String placeOf(String append) throws IOException {
        String reply = ask(append);
        assertThat(reply).startsWith("OK ");
        return reply.substring("OK ".length());
    }

    private String ask(String request) throws IOException {
        return members.askUntilThereIsALeader(asked++, request);
    }
}
