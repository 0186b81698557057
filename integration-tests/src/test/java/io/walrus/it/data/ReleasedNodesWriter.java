package io.walrus.it.data;

import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.walrus.it.data.AcknowledgedEntries.Group;
import io.walrus.it.data.AcknowledgedEntries.Numbered;
import io.walrus.it.data.AcknowledgedEntries.Topic;
import io.walrus.it.data.AcknowledgedEntries.Trimmed;
import io.walrus.it.released.Release;
import io.walrus.metadata.codec.MetadataCodec;
import io.walrus.node.storage.directory.ClusterRecovery;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/**
 * Writes a release's files in {@code data/}: the directories of a killed cluster, a backup of that
 * cluster, and a JSON file that describes the content of both. Run it once for each release that
 * changes what is stored, with the release's jar as {@code DIR/node/target/walrus.jar}:
 *
 * <pre>
 * java -Dwalrus.root=DIR -cp DIR/node/target/walrus.jar:TEST_CLASS_PATH \
 *     io.walrus.it.data.ReleasedNodesWriter integration-tests/src/test/resources/data/RELEASE</pre>
 *
 * <p>It also writes {@code state.json}, the last metadata of that cluster; compress it, and move it
 * to the resources of {@code MetadataCodecTest}.
 */
final class ReleasedNodesWriter {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final long PRODUCER = 4711;
    private static final int NODES = 3;
    private static final Duration WAIT = Duration.ofSeconds(90);

    private final Path dir;
    private final FixedCluster members;
    private final Map<String, Topic> topics = new LinkedHashMap<>();
    private final List<Numbered> numbered = new ArrayList<>();
    private final List<Group> groups = new ArrayList<>();
    private final List<Trimmed> trimmed = new ArrayList<>();
    private final Map<String, Integer> replicas = new TreeMap<>();
    private int asked;

    private ReleasedNodesWriter(Path dir, FixedCluster members) {
        this.dir = dir;
        this.members = members;
    }

    public static void main(String[] args) throws Exception {
        Path to = Files.createDirectories(Path.of(args[0]));
        Release release = Release.of(to.getFileName().toString());
        Path dir = Files.createTempDirectory("released-nodes");
        Path backup = Files.createTempDirectory("released-backup");
        try (FixedCluster members =
                        FixedCluster.start(release, dir, NODES, RecordTopics::nodeFlags);
                var records = new RecordTopics(members);
                var keyed = new KeyedTopics(members)) {
            var writer = new ReleasedNodesWriter(dir, members);
            var packed = new PackedTopics(members);
            var objects = new ObjectTopics(members);
            var cataloged = new CatalogedTopics(members);
            StoredPolicy.write(members);
            new TenantTopics(members).write();
            objects.write();
            packed.write();
            writer.writeAll();
            records.write(dir);
            cataloged.write();
            keyed.write();
            new CrashedJobs(members).write();
            objects.sliceAndClaim();
            CatalogedTopics.BlockedDeletion deletion = cataloged.blockDeletion();
            new AcknowledgedEntries(
                            NODES,
                            writer.topics,
                            writer.numbered,
                            writer.groups,
                            writer.trimmed,
                            writer.replicas,
                            records.describe())
                    .write(to.resolve("three-nodes-killed.json"));
            String snapshots = backup.resolve("backup").toString();
            members.run("backup", snapshots);
            var transactional = new TransactionalTopics(members);
            transactional.write();
            packed.awaitMerges();
            cataloged.awaitMerge();
            writer.moveCursorsUntilThereAreSnapshots();
            deletion.awaitBegun();
            objects.awaitCatalogs();
            transactional.moveCursorTo(TransactionalTopics.CURSOR_AT_BACKUP);
            members.run("backup", snapshots, "--with-passwords");
            transactional.moveCursorTo(TransactionalTopics.CURSOR_AT_KILL);
            members.kill();
            deletion.unblockAfterKill();
        }
        pack(dir, to.resolve("three-nodes-killed.zip"));
        pack(backup, to.resolve("backup.zip"));

        try (ClusterRecovery killed = ClusterRecovery.open(dir.resolve("node1"))) {
            PackedTopics.checkSegments(killed.stored().state());
            ObjectTopics.checkMetadata(killed.stored().state());
            TenantTopics.checkMetadata(killed.stored().state());
            CrashedJobs.checkMetadata(killed.stored().state());
            CatalogedTopics.checkMetadata(killed.stored().state(), dir.resolve("store"));
            Files.write(
                    to.resolve("state.json"),
                    new MetadataCodec().encodeState(killed.stored().state()));
        }
    }

    private void writeAll() throws IOException {
        expect("OK", "KEEPALL bytes=1000000000000");
        expect("OK", "REGISTER gone");
        placeOf("APPEND gone never seen again");
        expect("OK", "DELETE gone");

        expect("OK", "REGISTER new");
        topics.put("new", new Topic(Map.of(), 0, Map.of(), "as-node"));

        writeNumbered();

        var events = new LinkedHashMap<String, String>();
        expect("OK", "REGISTER events");
        expect("OK", "READS events at-least-once");
        for (int n = 0; n < 34; n++) {
            String entry = n == 5 ? "" : n == 6 ? "long ".repeat(1000) : "event " + n;
            events.put(placeOf("APPEND events " + entry), entry);
        }
        expect("OK", "ROLL events");
        List<String> batch = List.of("a", "", "a batch\r\n\0 of four", "d");
        String entries =
                String.join("", batch.stream().map(AcknowledgedEntries::withLength).toList());
        String[] first = placeOf("APPENDB events 4 " + entries).split(" ");
        for (int n = 0; n < batch.size(); n++) {
            events.put(first[0] + " " + (Integer.parseInt(first[1]) + n), batch.get(n));
        }
        List<String> inOrder = List.copyOf(events.values());
        int taken = 0;
        while (taken < 13) {
            // At least once: what came before may come again if a node is not heard of in time.
            int at = inOrder.indexOf(ask("GET events").substring("OK ".length()));
            taken = Math.max(taken, at + 1);
        }
        expect("OK " + inOrder.get(taken), "PEEK events");
        List<String> places = List.copyOf(events.keySet());
        var cursors = new TreeMap<String, String>();
        cursors.put("archive", places.get(places.size() - 1));
        cursors.put("billing", places.get(17));
        cursors.put("shipping", places.get(3));
        for (Map.Entry<String, String> cursor : cursors.entrySet()) {
            expect("OK", "COMMIT events " + cursor.getKey() + " " + cursor.getValue());
        }
        topics.put("events", new Topic(events, taken, cursors, "at-least-once"));

        writeGroupWithDeadLetters();
        writeGroupByKey();
        writeTrimmed();
        expect("OK", "REPLICAS once 2");
        for (String topic : topics.keySet()) {
            int wanted = topic.equals("once") ? 2 : NODES;
            replicas.put(topic, wanted);
            await().atMost(WAIT)
                    .until(
                            () -> state(topic),
                            state ->
                                    state.get("replicas_wanted").asInt() == wanted
                                            && state.get("missing_replicas").isEmpty());
        }
    }

    /** Leaves entries that are done, held, redelivered, redriven, dead and new. */
    private void writeGroupWithDeadLetters() throws IOException {
        List<Delivery> all =
                writeTopic("jobs", IntStream.range(0, 14).mapToObj(n -> "job " + n).toList());
        expect("OK", "GROUPSET jobs deleted 1 0 0 letters");
        expect("OK", "GROUPDEL jobs deleted");
        expect("OK", "GROUPSET jobs billing 1 0 2 letters");
        String group = "jobs billing";
        take(group, all.subList(0, 8));
        for (int done : List.of(0, 1, 5)) {
            expect("OK", "ACK " + group + " 1 " + all.get(done).receipt(""));
        }
        expect("OK", "EXTEND " + group + " 600000 1 " + all.get(2).receipt(""));
        Delivery redelivered = retake(group, all.get(3));
        Delivery redriven = all.get(4);
        makeDeadLetter(group, redriven, 0);
        expect("{\"returned\":1}", "REDRIVE " + group);
        take(group, List.of(redriven));
        Delivery dead = all.get(6);
        makeDeadLetter(group, dead, 1);
        // The holds will have expired when the files are opened, which must not add dead letters.
        expect("OK", "GROUPSET jobs billing 1 0 5 letters");
        topics.put("letters", new Topic(fetchAll("letters"), 0, Map.of(), "as-node"));
        addGroup(
                "jobs",
                "billing",
                List.of(all.get(2), redelivered, redriven, all.get(7)),
                all.subList(8, all.size()),
                List.of(dead));
    }

    /** Leaves one entry of each key held, which blocks the later ones. */
    private void writeGroupByKey() throws IOException {
        List<Delivery> all =
                writeTopic(
                        "keyed",
                        IntStream.range(0, 9)
                                .mapToObj(
                                        n ->
                                                "{\"codec\":\"buffer\",\"key\":\"k%d\"}\nstep %d"
                                                        .formatted(n % 3, n))
                                .toList());
        expect("OK", "GROUPKEY keyed packing 1 0 0 letters");
        take("keyed packing", all.subList(0, 3));
        expect("EMPTY", "TAKE keyed packing 100 100000 600000 0");
        addGroup("keyed", "packing", all.subList(0, 3), all.subList(3, all.size()), List.of());
    }

    /** Returns the first delivery of each entry. */
    private List<Delivery> writeTopic(String topic, List<String> values) throws IOException {
        expect("OK", "REGISTER " + topic);
        var entries = new LinkedHashMap<String, String>();
        var deliveries = new ArrayList<Delivery>();
        for (String value : values) {
            String place = placeOf("APPEND " + topic + " " + value);
            entries.put(place, value);
            String[] numbers = place.split(" ");
            deliveries.add(
                    new Delivery(
                            Integer.parseInt(numbers[0]), Long.parseLong(numbers[1]), 1, value));
        }
        topics.put(topic, new Topic(entries, 0, Map.of(), "as-node"));
        return deliveries;
    }

    private void take(String group, List<Delivery> expected) throws IOException {
        for (Delivery next : expected) {
            List<Delivery> taken = Delivery.parse(ask("TAKE " + group + " 1 100000 600000 5000"));
            if (!taken.equals(List.of(next))) {
                throw new IOException("expected %s from %s, got %s".formatted(next, group, taken));
            }
        }
    }

    private Delivery retake(String group, Delivery held) throws IOException {
        expect("OK", "GIVEBACK " + group + " 0 1 " + held.receipt("busy"));
        take(group, List.of(held.again()));
        return held.again();
    }

    /** Gives an entry back twice, which makes it the dead letter at the given offset. */
    private void makeDeadLetter(String group, Delivery held, int offset) throws IOException {
        expect("OK", "GIVEBACK " + group + " 0 1 " + retake(group, held).receipt("card refused"));
        await().atMost(WAIT).until(() -> ask("FETCH letters 1 " + offset).startsWith("OK "));
        await().atMost(WAIT)
                .until(() -> JSON.readTree(ask("GROUP " + group)).get("dead_letters").asInt() == 1);
    }

    private void addGroup(
            String topic,
            String name,
            List<Delivery> held,
            List<Delivery> waiting,
            List<Delivery> dead)
            throws IOException {
        Map<String, Object> state =
                JSON.readValue(ask("GROUP " + topic + " " + name), new TypeReference<>() {});
        state.keySet().removeAll(List.of("taken", "overdue", "oldest_millis", "last_take_millis"));
        groups.add(new Group(topic, name, state, held, waiting, dead));
    }

    private void writeTrimmed() throws IOException {
        expect("OK", "REGISTER clicks");
        for (int n = 0; n < 12; n++) {
            placeOf("APPEND clicks click " + n);
            if (n % 3 == 2) {
                expect("OK", "ROLL clicks");
            }
        }
        expect("OK", "COMMIT clicks reader 3 1");
        expect("OK", "KEEP clicks unread");
        await().atMost(WAIT).until(() -> state("clicks").get("first_segment").asInt() == 3);
        trimmed.add(new Trimmed("clicks", 3, 6, fetchAll("clicks")));
    }

    private Map<String, String> fetchAll(String topic) throws IOException {
        var entries = new LinkedHashMap<String, String>();
        JsonNode state = state(topic);
        for (int segment = state.get("first_segment").asInt();
                segment <= state.get("current_segment").asInt();
                segment++) {
            members.fetchSegment(topic, segment, entries);
        }
        return entries;
    }

    private JsonNode state(String topic) throws IOException {
        return JSON.readTree(ask("STATE " + topic));
    }

    /** A member takes a snapshot of the metadata after 10,000 changes. */
    private void moveCursorsUntilThereAreSnapshots() throws IOException {
        expect("OK", "REGISTER moves");
        placeOf("APPEND moves entry");
        for (int round = 0; !IntStream.rangeClosed(1, NODES).allMatch(this::hasSnapshot); round++) {
            if (round > 1_500) {
                throw new IOException("expected a snapshot of the metadata below " + dir);
            }
            var moves = new ArrayList<String>();
            for (int cursor = 0; cursor < 20; cursor++) {
                moves.add(
                        "SEEK moves cursor%d 1 %d 1 %d"
                                .formatted(cursor, round % 2, (round + 1) % 2));
            }
            members.askAll(moves);
        }
        expect("OK", "DELETE moves");
    }

    private boolean hasSnapshot(int node) {
        return Stream.of(dir.resolve("node" + node + "/metadata/snapshots").toFile().list())
                .anyMatch(name -> name.startsWith("snapshot_"));
    }

    /** Of several segments, the last of which is open. */
    private void writeNumbered() throws IOException {
        expect("OK", "REGISTER once");
        var entries = new LinkedHashMap<String, String>();
        for (int n = 0; n < 7; n++) {
            if (n == 4) {
                expect("OK", "ROLL once");
            }
            Numbered stored = appendNumbered(100 + n, "numbered " + n);
            entries.put(stored.place(), stored.entry());
            numbered.add(stored);
        }
        topics.put("once", new Topic(entries, 0, Map.of(), "as-node"));
    }

    /** To the segment that is open; one that changes hands has taken nothing. */
    private Numbered appendNumbered(long sequence, String entry) throws IOException {
        while (true) {
            int segment = state("once").get("current_segment").asInt();
            var append = new Numbered("once", segment, PRODUCER, sequence, entry, "");
            String reply = members.ask(asked++, append.append());
            if (reply.startsWith("OK ")) {
                return append.at(reply.substring("OK ".length()));
            }
            if (!reply.startsWith(FixedCluster.NO_LEADER)) {
                throw new IOException("expected a place for " + append + ", got " + reply);
            }
        }
    }

    private String placeOf(String append) throws IOException {
        String reply = ask(append);
        if (!reply.startsWith("OK ")) {
            throw new IOException("expected a place for " + append + ", got " + reply);
        }
        return reply.substring("OK ".length());
    }

    private void expect(String expected, String request) throws IOException {
        String reply = ask(request);
        if (!reply.equals(expected)) {
            throw new IOException("expected %s for %s, got %s".formatted(expected, request, reply));
        }
    }

    private String ask(String request) throws IOException {
        return members.askUntilThereIsALeader(asked++, request);
    }

    private static void pack(Path dir, Path zip) throws IOException {
        try (Stream<Path> found = Files.walk(dir);
                OutputStream out = Files.newOutputStream(zip);
                ZipOutputStream packed = new ZipOutputStream(out)) {
            packed.setLevel(9);
            List<Path> files =
                    found.filter(Files::isRegularFile)
                            .filter(file -> !file.getParent().equals(dir))
                            .sorted()
                            .toList();
            for (Path file : files) {
                packed.putNextEntry(new ZipEntry(dir.relativize(file).toString()));
                Files.copy(file, packed);
                packed.closeEntry();
            }
        }
    }
}
