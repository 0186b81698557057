package io.walrus.it.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import io.walrus.internal.PasswordToken;
import io.walrus.it.cluster.FaultyCluster;
import io.walrus.it.cluster.IdempotentClient;
import io.walrus.it.cluster.KafkaLoad;
import io.walrus.it.cluster.MachineMonitor;
import io.walrus.it.cluster.RecordedClients;
import io.walrus.it.cluster.RecordedWorkers;
import io.walrus.it.history.Defect;
import io.walrus.it.history.History;
import io.walrus.it.history.HistoryChecker;
import io.walrus.it.history.HistoryRecorder;
import io.walrus.it.history.Operation;
import io.walrus.it.history.Operation.Get;
import io.walrus.it.history.Operation.GetAnswer;
import io.walrus.it.history.Operation.PlacedValue;
import io.walrus.it.history.Operation.Put;
import io.walrus.it.history.Operation.PutAnswer;
import io.walrus.it.history.Place;
import io.walrus.it.history.Violation;
import io.walrus.it.kafka.KafkaClients;
import io.walrus.it.process.LoadedJar;
import io.walrus.it.process.NodesUnderTest;
import io.walrus.it.process.WalrusJar;
import io.walrus.it.process.Wire;
import io.walrus.it.released.Release;
import io.walrus.metadata.FeatureLevel;
import io.walrus.protocol.TransactionalProducer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three nodes of a released version are replaced one at a time by today's, and then by the released
 * ones again, while clients of both versions write and read. Two nodes are stopped as an operator
 * does it; the third one is killed, so that each version also opens what the other one left behind
 * in a hurry.
 *
 * <p>From {@code ee2936d} on, every segment has three replicas, and workers share the entries of
 * both topics, one of them in order by key. From 0.2.0 on, the cluster is at the release's highest
 * feature level, serves Kafka clients throughout, and is backed up by the other version's command.
 * With 0.2.0, transactions are refused until the level is raised. With 0.3.0, one stays open across
 * each restart, and each mix of versions compacts a topic and takes a compressed batch. That
 * cluster requires a token throughout, and gets a user at level 10. With 0.4.0, the cluster is at
 * level 10, so batches stay compressed, and a {@link TieredLedger} runs too, whose history is
 * attached once the level is raised. With 0.5.0, a share group consumes the batches, and each mix
 * of versions attaches that history. With 0.6.0, each mix also loads a key from a topic that grows.
 *
 * <p>From 0.2.0 on, a {@link TypedClient} of today runs until the feature level has been raised,
 * and so does one of the release if that has typed topics.
 *
 * <p>Nothing acknowledged is lost or stored twice, and order holds. While all nodes run, of
 * whatever version, every call succeeds; while one is away, calls fail in no other way than they
 * always do then.
 */
@Tag("upgrades")
class RollingUpgradeTest {

    private static final Duration WAIT = Duration.ofSeconds(90);

    /** Longer than any restart: an append whose outcome only the killed node knows waits for it. */
    private static final int ONCE_MILLIS = 120_000;

    /**
     * Twice this load, with three replicas and such small segments, saturates two cores. Restarts
     * then take longer, which leaves even more entries to read back at the end.
     */
    private static final long PAUSE_NANOS = 60_000_000;

    private static final long KAFKA_PAUSE_NANOS = 700_000_000;
    private static final int KEYS = 20;

    /** This key is in another partition among four than among two. */
    private static final String MOVING_KEY = "bob";

    private static final int STOPPED = 143;
    private static final List<String> TOPICS = List.of("apples", "pears");

    /** Segments so small that each node leads several of them between two restarts. */
    private static final Map<String, String> SMALL_SEGMENTS =
            NodesUnderTest.smallSegments(50, 10_000);

    /** Not a word of a version that another one does not understand. */
    private static final Pattern AWAY =
            Pattern.compile(
                    "(ERR )?(NO_LEADER|UNKNOWN|STOPPING|TIMED_OUT) .*|java\\.(io|net)\\..*",
                    Pattern.DOTALL);

    /** Only {@code ee2936d} sends this, to a GET that is in flight when its leader changes. */
    private static final Pattern RELEASED_DEFECT =
            Pattern.compile("ERR INTERNAL SegmentId\\[.*] is led here no more");

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path dir;

    private final HistoryRecorder recorder = new HistoryRecorder();
    private FaultyCluster cluster;
    private MachineMonitor machine;
    private long pauseNanos = PAUSE_NANOS;

    /** Each waits until one kind of client has made progress. */
    private final List<Runnable> awaitClients = new ArrayList<>();

    private final List<TypedClient> typedClients = new ArrayList<>();

    @AfterEach
    void endTypedClients() {
        typedClients.forEach(TypedClient::close);
    }

    @Test
    void version060IsUpgradedAndRolledBackWithGrownTopics() throws Exception {
        Path released = jarOf(Release.V0_6_0);
        try (var nodes = startWithObjectStore(released)) {
            run(released, "topic", "create", "accounts", "--partitions=2");
            var events = new ArrayList<String>();
            awaitClients.add(() -> addEventAndLoad(released, events));
            awaitClients.add(this::repeatTakeover);
            Set<String> identity = identityAt(1);
            Runnable checkIdentity = () -> checkAllNodesReport(identity);
            awaitClients.add(checkIdentity);

            upgradeWithShareGroupsAndAttachedTopics(Release.V0_6_0, released, 12);

            // A client asks for the members again only when it has lost one.
            upgrade(2);
            checkIdentity.run();
            addEventAndLoad(released, events);
            finishTypedClients();
            nodes.passed();
        }
    }

    @Test
    void version050IsUpgradedAndRolledBackWithShareGroupsAndAttachedTopics() throws Exception {
        Path released = jarOf(Release.V0_5_0);
        try (var nodes = startWithObjectStore(released)) {
            upgradeWithShareGroupsAndAttachedTopics(Release.V0_5_0, released, 11);
            finishTypedClients();
            nodes.passed();
        }
    }

    @Test
    void version040IsUpgradedAndRolledBackWithUsersAndTieredTopics() throws Exception {
        Path released = jarOf(Release.V0_4_0);
        try (var nodes = startWithObjectStore(released);
                var transactions = new TransactionsAfterUpgrade(nodes)) {
            TieredLedger ledger = newLedger(released);
            addTransactionsAndCompaction(transactions, released);
            BatchesAfterUpgrade batches = newBatches();
            assertThat(batches.roundTripStaysCompressed()).isTrue();
            awaitClients.add(() -> assertThat(batches.roundTripStaysCompressed()).isTrue());
            awaitClients.add(ledger::appendAndCheck);

            upgradeAndRollBack(Release.V0_4_0, released);

            awaitValues(released, BatchesAfterUpgrade.TOPIC, batches.values());
            cluster.ids().forEach(this::upgrade);
            raiseTheLevelFrom(10);
            ledger.appendAndCheck();
            ledger.attachAndCheck(store());
            finishTypedClients();
            cluster.passed();
        }
    }

    @Test
    void version030IsUpgradedAndRolledBackWithOpenTransactions() throws Exception {
        Path released = jarOf(Release.V0_3_0);
        try (var nodes = FaultyCluster.startWithKafkaAndTokens(3, dir, useLighterLoad(), released);
                var transactions = new TransactionsAfterUpgrade(nodes)) {
            cluster = nodes;
            Files.writeString(dir.resolve("token"), nodes.token());
            addTransactionsAndCompaction(transactions, released);
            BatchesAfterUpgrade batches = newBatches();
            awaitClients.add(() -> assertThat(batches.roundTripStaysCompressed()).isFalse());

            upgradeAndRollBack(Release.V0_3_0, released);

            upgrade(1);
            upgrade(2);
            assertThat(cluster.ask(1, "UPGRADE 10")).startsWith("ERR UNSUPPORTED");
            checkUsersAreRefused();
            upgrade(3);
            checkUsersAreRefused();
            raiseTheLevelFrom(9);
            await().until(batches::roundTripStaysCompressed);
            awaitValues(released, BatchesAfterUpgrade.TOPIC, batches.values());
            awaitValues(
                    released, TransactionsAfterUpgrade.TOPIC, transactions.commitAndBeginNext());
            run(released, "backup", dir.resolve("backup").toString());
            createUserAndRestart();
            finishTypedClients();
            cluster.passed();
        }
    }

    @Test
    void version020IsUpgradedAndRolledBackUnderLoad() throws Exception {
        Path released = jarOf(Release.V0_2_0);
        // This release can hand a topic back and forth between two nodes, so the third never leads.
        var environment = new HashMap<String, String>(SMALL_SEGMENTS);
        environment.put("WALRUS_REBALANCE_RATE", "0");
        try (var nodes = FaultyCluster.startWithKafka(3, dir, environment, released);
                var kafka =
                        new KafkaLoad(
                                new KafkaClients(nodes.kafkaBootstrapServers()),
                                KAFKA_PAUSE_NANOS,
                                0)) {
            cluster = nodes;
            cluster.unsetForCurrentBuild("WALRUS_REBALANCE_RATE");
            kafka.expectServerErrorsIf(this::hasGotFirstGroupWhileStopping);
            kafka.start(3);
            awaitClients.add(() -> kafka.awaitProgress(1));
            // Deleting a cursor raises the feature level to 8.
            awaitOk("COMMIT orders@0 unused 1 0");
            awaitOk("CURSDEL orders@0 unused");

            upgradeAndRollBack(Release.V0_2_0, released);

            kafka.finish();
            try (var transactions = new TransactionsAfterUpgrade(cluster)) {
                upgradeAndRaiseTheLevel(transactions);
                useTransactions(transactions, released);
            }
            finishTypedClients();
            cluster.passed();
        }
    }

    @Test
    void commitEe2936dIsUpgradedAndRolledBackUnderLoadAndThenStoresRecords() throws Exception {
        Path released = jarOf(Release.EE2936D);
        try (var nodes = FaultyCluster.start(3, dir, SMALL_SEGMENTS, released)) {
            cluster = nodes;
            upgradeAndRollBack(Release.EE2936D, released);
            upgradeAndUseRecords(released);
            cluster.passed();
        }
    }

    @Test
    void commitB1f7decIsUpgradedAndRolledBackUnderLoadAndThenGetsReplicas() throws Exception {
        Path released = jarOf(Release.B1F7DEC);
        try (var nodes = FaultyCluster.start(3, dir, SMALL_SEGMENTS, released)) {
            cluster = nodes;
            upgradeAndRollBack(Release.B1F7DEC, released);
            upgradeAndAddReplicas();
            cluster.passed();
        }
    }

    private void upgradeWithShareGroupsAndAttachedTopics(Release release, Path released, int level)
            throws Exception {
        try (var transactions = new TransactionsAfterUpgrade(cluster)) {
            TieredLedger ledger = newLedger(released);
            addTransactionsAndCompaction(transactions, released);
            BatchesAfterUpgrade batches = newBatches();
            run(released, "group", "create", BatchesAfterUpgrade.TOPIC, "sharing");
            batches.roundTripThrough("sharing");
            awaitClients.add(ledger::appendAndCheck);
            awaitClients.add(() -> batches.roundTripThrough("sharing"));
            awaitClients.add(() -> ledger.attachWithEitherVersion(store()));

            upgradeAndRollBack(release, released);

            cluster.ids().forEach(this::upgrade);
            raiseTheLevelFrom(level);
            ledger.appendAndCheck();
            batches.roundTripThrough("sharing");
            ledger.attachAndCheck(store());
        }
    }

    /** The topic grows while two of the three nodes are upgraded, which moves this key. */
    private void addEventAndLoad(Path released, List<String> events) {
        if (events.size() == 1) {
            awaitOk("PARTS accounts 4");
        }
        List<Path> jars = List.of(released, WalrusJar.path());
        String event = "event " + events.size();
        run(jars.get(events.size() % 2), "put", "accounts", "--record-key=" + MOVING_KEY, event);
        events.add(event);
        for (Path jar : jars) {
            assertThat(values(jar, "accounts", "--record-key=" + MOVING_KEY)).isEqualTo(events);
        }
    }

    /** The id has a new epoch if a coordinator forgets which instance has taken it. */
    private void repeatTakeover() {
        String reply =
                await().until(
                                () -> cluster.ask(1, "TXINIT repeated 60000 4711"),
                                text -> text.startsWith("{"));
        assertThat(new JsonObject(reply).getInteger("epoch")).isZero();
    }

    /** The client of 0.6.0 can freeze when the fingerprint or a member's address changes. */
    private void checkAllNodesReport(Set<String> identity) {
        assertThat(cluster.ids()).map(this::identityAt).containsOnly(identity);
    }

    private Set<String> identityAt(int node) throws IOException {
        var metrics = new JsonObject(cluster.ask(node, "METRICS"));
        var identity = new HashSet<>(Set.of(metrics.getString("cluster_fingerprint")));
        JsonObject members =
                metrics.getJsonObject("membership_config")
                        .getJsonObject("membership")
                        .getJsonObject("nodes");
        for (String id : members.fieldNames()) {
            identity.add(id + " at " + members.getJsonObject(id).getString("client_addr"));
        }
        return identity;
    }

    private void startTypedClient(String name, Path jar, Path released) throws IOException {
        for (String topic : TypedClient.topicsOf(name)) {
            run(released, "topic", "create", topic, "--partitions=" + TypedClient.PARTITIONS);
            run(released, "group", "create", topic, TypedProgram.GROUP, "--by-key");
        }
        typedClients.add(new TypedClient(name, jar, addresses(), cluster.token()));
    }

    private void finishTypedClients() throws IOException {
        assertThat(typedClients).isNotEmpty();
        for (TypedClient client : typedClients) {
            client.awaitProgress();
            client.finishAndCheck(topic -> values(WalrusJar.path(), topic));
        }
    }

    private List<String> values(Path jar, String topic, String... options) {
        var words = new ArrayList<>(List.of("tail", topic, "--from=beginning"));
        words.addAll(List.of(options));
        return await().until(
                        () -> cli(jar, words.toArray(String[]::new)), tail -> tail.exitCode() == 0)
                .out()
                .lines()
                .toList();
    }

    /**
     * Leaves the processors to the restarts and the checks between them, and returns the nodes'
     * settings for that load.
     */
    private Map<String, String> useLighterLoad() {
        pauseNanos = 5 * PAUSE_NANOS;
        var environment = new HashMap<String, String>(NodesUnderTest.smallSegments(20, 10_000));
        environment.put("WALRUS_MONITOR_CHECK_MS", "500");
        return environment;
    }

    private FaultyCluster startWithObjectStore(Path released) throws IOException {
        Map<String, String> environment = useLighterLoad();
        environment.put("WALRUS_OBJECT_STORE", Files.createDirectory(store()).toString());
        cluster = FaultyCluster.startWithKafkaAndTokens(3, dir, environment, released);
        Files.writeString(dir.resolve("token"), cluster.token());
        return cluster;
    }

    private Path store() {
        return dir.resolve("store");
    }

    private TieredLedger newLedger(Path released) throws IOException {
        var ledger = new TieredLedger(cluster, released, dir);
        ledger.create();
        ledger.appendAndCheck();
        return ledger;
    }

    /** Up to 0.4.0, such a node fails every request for a Kafka group until it has stopped. */
    private boolean hasGotFirstGroupWhileStopping() throws IOException {
        for (int node : cluster.ids()) {
            String log = Files.readString(dir.resolve("node" + node + ".log"));
            if (log.contains("IllegalStateException: Shutdown in progress")) {
                return true;
            }
        }
        return false;
    }

    private void addTransactionsAndCompaction(
            TransactionsAfterUpgrade transactions, Path released) {
        run(released, "topic", "create", "prices", "--compact", "--min-dirty-ratio", "0");
        transactions.commitAndBeginNext();
        awaitClients.add(
                () ->
                        awaitValues(
                                released,
                                TransactionsAfterUpgrade.TOPIC,
                                transactions.commitAndBeginNext()));
        var price = new AtomicInteger();
        awaitClients.add(() -> replacePrice(released, "price " + price.incrementAndGet()));
    }

    private BatchesAfterUpgrade newBatches() {
        awaitOk("REGISTER " + BatchesAfterUpgrade.TOPIC);
        return new BatchesAfterUpgrade(
                new KafkaClients(cluster.kafkaBootstrapServers(), cluster.token()));
    }

    private static Path jarOf(Release release) throws IOException {
        Path released = ReleasedJar.path(release);
        for (Path jar : List.of(released, WalrusJar.path())) {
            // The first command makes an archive of classes, which no node should have to wait for.
            assertThat(WalrusJar.run(jar, "--version").exitCode()).isZero();
        }
        return released;
    }

    private void upgradeAndRollBack(Release release, Path released)
            throws IOException, InterruptedException {
        boolean hasGroups = release != Release.B1F7DEC;
        Path today = WalrusJar.path();
        long startNanos = System.nanoTime();
        try (var watch = new MachineMonitor(List.of(dir))) {
            machine = watch;
            for (String topic : TOPICS) {
                awaitOk("REGISTER " + topic);
            }
            if (release.isAtLeast(Release.V0_2_0)) {
                startTypedClient("current", today, released);
            }
            if (release.isAtLeast(Release.V0_4_0)) {
                startTypedClient("released", released, released);
            }
            // The released client's process takes one line for each value, so these have no key.
            var unkeyed = new AtomicInteger();
            try (var load = new RecordedClients(cluster, recorder, TOPICS, hasGroups ? KEYS : 0);
                    var workers =
                            new RecordedWorkers(
                                    cluster,
                                    recorder,
                                    hasGroups ? TOPICS : List.of(),
                                    load::newClient);
                    var once =
                            new IdempotentClient(
                                    cluster, recorder, load::newValue, pauseNanos, ONCE_MILLIS);
                    var releasedClient =
                            new ReleasedWriter(
                                    released,
                                    addresses(),
                                    cluster.token(),
                                    recorder,
                                    load.newClient(),
                                    TOPICS.get(1),
                                    () -> "r" + unkeyed.incrementAndGet(),
                                    pauseNanos * 2 / 3,
                                    ONCE_MILLIS)) {
                workers.start(1);
                load.start(1, 1, 1, pauseNanos);
                once.start(TOPICS, load::newClient);
                if (hasGroups) {
                    awaitClients.add(() -> awaitProgress(workers));
                }
                // The upgrade must find entries that the release has written.
                TOPICS.forEach(this::awaitSealedEntries);
                typedClients.forEach(TypedClient::awaitProgress);

                // Every node takes its turn as the leader once in each mix of versions. The other
                // steps mix nothing or repeat a mix, so only the replaced node has to lead.
                stopAndReplace(1, today, cluster.ids());
                killAndReplace(2, today, cluster.ids());
                stopAndReplace(3, today, List.of(3));
                useCommandLine(release, released, load.newClient(), "old-script");

                stopAndReplace(3, released, List.of(3));
                killAndReplace(1, released, List.of(1));
                stopAndReplace(2, released, List.of(2));
                useCommandLine(release, today, load.newClient(), "new-script");

                releasedClient.end();
                once.end();
                load.end();
                workers.end();
                load.finish();
                workers.finish();
                check(releasedClient.withoutRefused(recorder.history()));
                assertThat(releasedClient.unknown()).as("left open by the old client").isEmpty();
                assertThat(once.open()).as("appends left open by the new client").isZero();
            }
        }
        tell(
                "%d calls in %d s"
                        .formatted(
                                recorder.history().operations().size(),
                                (System.nanoTime() - startNanos) / 1_000_000_000));
    }

    /** This comes last, because an upgraded cluster cannot be rolled back. */
    private void upgradeAndRaiseTheLevel(TransactionsAfterUpgrade transactions) throws IOException {
        String needsUpgrade = "ERR UNSUPPORTED .*'walrus cluster upgrade'.*";
        upgrade(1);
        upgrade(2);
        assertThat(cluster.ask(1, "UPGRADE 9")).startsWith("ERR UNSUPPORTED");
        transactions.checkNativeRefusal(1, needsUpgrade);
        transactions.checkNativeRefusal(3, "ERR .*(NO_COMMAND|unknown command).*");
        transactions.checkKafkaRefusal("transactions");
        upgrade(3);
        transactions.checkNativeRefusal(3, needsUpgrade);
        transactions.checkKafkaRefusal("walrus cluster upgrade");
        raiseTheLevelFrom(8);
    }

    private void raiseTheLevelFrom(int released) throws IOException {
        assertThat(featureLevel(1)).isEqualTo(released);
        run(WalrusJar.path(), "cluster", "upgrade", "--yes");
        await().until(() -> featureLevel(3) == FeatureLevel.NEWEST);
    }

    private WalrusJar.Result createUser() {
        return cli(WalrusJar.path(), "user", "create", "alice", "--generate");
    }

    private void checkUsersAreRefused() {
        await().untilAsserted(
                        () -> assertThat(createUser().err()).contains("walrus cluster upgrade"));
    }

    private void createUserAndRestart() throws IOException {
        WalrusJar.Result created = createUser();
        assertThat(created.exitCode()).as(created.err()).isZero();
        String login = new PasswordToken("alice", created.out().strip()).text();
        run(WalrusJar.path(), "acl", "add", "--user=alice", "--operation=write", "--topic=apples");
        cluster.ids().forEach(node -> awaitRights(node, login));
        upgrade(2);
        awaitRights(2, login);
        // The release has run on these directories since today's version wrote this event.
        assertThat(cluster.ids())
                .map(node -> dir.resolve("data" + node + "/audit.log"))
                .anySatisfy(log -> assertThat(log).content().contains("token:root", "old-script"));
    }

    private void awaitRights(int node, String login) {
        await().ignoreExceptionsInstanceOf(IOException.class)
                .untilAsserted(() -> checkRights(node, login));
    }

    private void checkRights(int node, String login) throws IOException {
        try (var wire = new Wire(cluster.clientPort(node)).loggedIn(login)) {
            assertThat(wire.ask("PUT apples a")).isEqualTo("OK");
            assertThat(wire.ask("PUT pears p")).startsWith("ERR FORBIDDEN");
        }
    }

    private int featureLevel(int node) throws IOException {
        return new JsonObject(cluster.ask(node, "METRICS")).getInteger("feature_level");
    }

    /** Waits until compaction has removed the previous price. */
    private void replacePrice(Path jar, String price) {
        run(jar, "put", "prices", "--record-key", "apples", price);
        awaitOk("ROLL prices");
        awaitValues(jar, "prices", List.of(price));
    }

    /** The released tools see only committed entries, and stop making backups. */
    private void useTransactions(TransactionsAfterUpgrade transactions, Path released) {
        String topic = TransactionsAfterUpgrade.TOPIC;
        String oldBackup = dir.resolve("old-backup").toString();
        run(released, "backup", oldBackup);

        List<String> committed = transactions.abortAndCommit();
        awaitValues(released, topic, committed);
        TransactionalProducer open = transactions.begin("open");
        awaitValues(released, topic, committed);

        WalrusJar.Result refused = cli(released, "backup", oldBackup);
        assertThat(refused.exitCode()).isNotZero();
        assertThat(refused.err()).contains("uses transactions");
        run(WalrusJar.path(), "backup", oldBackup);
        run(WalrusJar.path(), "restore", oldBackup, "--topic", topic, "--as", "restored");
        awaitValues(released, "restored", committed);

        transactions.end(open, false);
        awaitValues(released, topic, committed);
    }

    /** Both commands must end, although the last offsets of the topic hold no entry for them. */
    private void awaitValues(Path jar, String topic, List<String> expected) {
        await().untilAsserted(
                        () -> {
                            assertValues(tail(jar, topic), expected);
                            assertValues(cli(jar, "topic", "export", topic, "-"), expected);
                        });
    }

    private static void assertValues(WalrusJar.Result result, List<String> expected) {
        assertThat(result.exitCode()).as(result.err()).isZero();
        assertThat(result.out().lines().map(line -> new JsonObject(line).getString("text")))
                .as(result.out())
                .isEqualTo(expected);
    }

    /** This comes last, because a cluster that has used records cannot be rolled back. */
    private void upgradeAndUseRecords(Path released) throws IOException {
        String topic = TOPICS.get(0);
        List<String> values =
                await().until(() -> tail(released, topic), tail -> tail.exitCode() == 0)
                        .out()
                        .lines()
                        .map(line -> new JsonObject(line).getString("text"))
                        .toList();
        try (var records = new RecordsAfterUpgrade(cluster, topic, values)) {
            for (int node : cluster.ids()) {
                if (node == cluster.ids().size()) {
                    records.checkRefusedBy(1);
                }
                cluster.enableKafka(node);
                upgrade(node);
            }
            records.checkOldEntriesAndNewRecords();
        }
    }

    /** This comes last, because a cluster that has used replicas cannot be rolled back. */
    private void upgradeAndAddReplicas() throws IOException {
        String topic = TOPICS.get(0);
        String segment = awaitSealedEntries(topic);
        String fetch = "FETCH " + topic + " " + segment + " 0";
        String first = cluster.ask(1, fetch);
        assertThat(first).startsWith("OK 1 ");
        int writer = state(1, topic).getJsonObject("segment_leaders").getInteger(segment);

        upgrade(1);
        upgrade(2);
        assertThat(cluster.ask(1, "FACTOR 3")).startsWith("ERR ");
        assertThat(state(1, topic).getInteger("replicas_wanted")).isEqualTo(1);
        upgrade(3);
        awaitOk("FACTOR 3");
        await().until(() -> state(1, topic).getJsonObject("missing_replicas").isEmpty());
        cluster.kill(writer);

        await().until(() -> cluster.ask(writer % 3 + 1, fetch).equals(first));
    }

    /** Returns the first sealed segment with entries. A change of leader can seal an empty one. */
    private String awaitSealedEntries(String topic) {
        return await().until(() -> firstWithEntries(state(1, topic)), Optional::isPresent)
                .orElseThrow();
    }

    private static Optional<String> firstWithEntries(JsonObject state) {
        JsonObject counts = state.getJsonObject("sealed_segments");
        return counts.fieldNames().stream()
                .filter(segment -> counts.getLong(segment) > 0)
                .min(Comparator.comparingLong(Long::parseLong));
    }

    private void awaitOk(String request) {
        await().untilAsserted(() -> assertThat(cluster.ask(1, request)).isEqualTo("OK"));
    }

    private void upgrade(int node) {
        assertThat(cluster.terminate(node)).isEqualTo(STOPPED);
        cluster.install(node, WalrusJar.path());
        cluster.launch(node);
        cluster.awaitReady(node);
    }

    private void check(History history) throws IOException {
        Files.write(
                dir.resolve("history.txt"),
                history.operations().stream().map(Object::toString).toList());
        assertThat(HistoryChecker.check(history)).allMatch(RollingUpgradeTest::isStarvation);
        assertThat(history.operations())
                .filteredOn(call -> !failure(call).isEmpty())
                .filteredOn(call -> !AWAY.matcher(failure(call)).matches())
                .filteredOn(call -> !RELEASED_DEFECT.matcher(failure(call)).matches())
                .as("failures that a stopped node does not explain")
                .isEmpty();
    }

    /**
     * A busy machine may let a lease run out while all nodes are well. Were it the versions' fault,
     * no round of leaders would end.
     */
    private static boolean isStarvation(Violation violation) {
        return violation.defect() == Defect.NOT_RECOVERED
                && violation.evidence().stream()
                        .anyMatch(call -> failure(call).contains("the lease ran out"));
    }

    /** The error that a client got; empty if there was none. */
    private static String failure(Operation call) {
        if (call instanceof Put put && put.answer() instanceof PutAnswer.Refused refused) {
            return refused.why();
        } else if (call instanceof Put put && put.answer() instanceof PutAnswer.Unknown unknown) {
            return unknown.why();
        } else if (call instanceof Get get && get.answer() instanceof GetAnswer.Refused refused) {
            return refused.why();
        } else if (call instanceof Get get && get.answer() instanceof GetAnswer.Unknown unknown) {
            return unknown.why();
        }
        return "";
    }

    private String addresses() {
        return cluster.ids().stream()
                .map(id -> "127.0.0.1:" + cluster.clientPort(id))
                .collect(Collectors.joining(","));
    }

    private void stopAndReplace(int node, Path jar, List<Integer> leaders) throws IOException {
        String what = "stop of node " + node;
        recorder.faultBegins(what);
        assertThat(cluster.terminate(node)).as("exit code of a stopped node").isEqualTo(STOPPED);
        start(node, jar, what, leaders);
    }

    private void killAndReplace(int node, Path jar, List<Integer> leaders) throws IOException {
        String what = "kill of node " + node;
        recorder.faultBegins(what);
        cluster.kill(node);
        start(node, jar, what, leaders);
    }

    /** Once the node is back, every call has to succeed until the next one goes. */
    private void start(int node, Path jar, String what, List<Integer> leaders) throws IOException {
        cluster.install(node, jar);
        cluster.launch(node);
        cluster.awaitReady(node);
        awaitAllSealed();
        await().until(() -> isHealthy(jar));
        machine.begin();
        recorder.mustWork(what);
        awaitLedBy(leaders);
        awaitClients.forEach(Runnable::run);
        typedClients.forEach(TypedClient::awaitProgress);
        if (machine.longestMillis() > MachineMonitor.LEASE_SPARE_MILLIS) {
            tell("[WARN] this machine was too busy to judge failures after the " + what);
            recorder.withdrawMustWork();
        }
        tell("done: " + what);
    }

    private boolean isHealthy(Path jar) {
        return cli(jar, "cluster", "health").exitCode() == 0;
    }

    /** Whoever led a segment has said how many entries it has, and every node knows. */
    private void awaitAllSealed() {
        for (int node : cluster.ids()) {
            for (String topic : TOPICS) {
                await().until(() -> state(node, topic).getJsonObject("sealing_segments").isEmpty());
            }
        }
    }

    private JsonObject state(int node, String topic) throws IOException {
        return new JsonObject(cluster.ask(node, "STATE " + topic));
    }

    /** Until each topic has been led by each of these nodes, whatever it runs. */
    private void awaitLedBy(List<Integer> leaders) throws IOException {
        var first = new HashMap<String, Integer>();
        for (String topic : TOPICS) {
            first.put(topic, state(1, topic).getInteger("current_segment"));
        }
        for (String topic : TOPICS) {
            await().until(() -> leadersSince(topic, first.get(topic)).containsAll(leaders));
        }
    }

    private Set<Integer> leadersSince(String topic, int segment) throws IOException {
        var leaders = new HashSet<Integer>();
        state(1, topic)
                .getJsonObject("segment_leaders")
                .forEach(
                        led -> {
                            if (Integer.parseInt(led.getKey()) > segment) {
                                leaders.add((Integer) led.getValue());
                            }
                        });
        return leaders;
    }

    private static void awaitProgress(RecordedWorkers workers) {
        int before = workers.done();
        await().until(() -> workers.done() > before);
    }

    /** The command line of one version uses what the release has, at nodes of the other version. */
    private void useCommandLine(Release release, Path jar, int client, String group) {
        scan(jar, client);
        if (release != Release.B1F7DEC) {
            workOnTheCommandLine(jar, group);
        }
        if (release.isAtLeast(Release.V0_2_0)) {
            run(jar, "backup", dir.resolve("backup").toString());
        }
    }

    private WalrusJar.Result cli(Path jar, String... words) {
        var args = new ArrayList<String>(List.of(words));
        args.addAll(List.of("--addr", addresses()));
        if (!cluster.token().isEmpty()) {
            args.addAll(List.of("--token-file", dir.resolve("token").toString()));
        }
        return LoadedJar.run(jar, args.toArray(String[]::new));
    }

    private void run(Path jar, String... words) {
        WalrusJar.Result result = cli(jar, words);
        assertThat(result.exitCode()).as(result.err()).isZero();
    }

    /** The command line of one version takes and acknowledges an entry at nodes of the other. */
    private void workOnTheCommandLine(Path jar, String group) {
        String topic = TOPICS.get(1);
        run(jar, "group", "create", topic, group);
        run(jar, "group", "take", topic, group);
        await().until(
                        () -> cluster.ask(1, "GROUP " + topic + " " + group),
                        reply ->
                                reply.startsWith("{")
                                        && new JsonObject(reply).getLong("offset") == 1);
    }

    /** All entries, by the command line of one version, from nodes of the other one. */
    private void scan(Path jar, int client) {
        for (String topic : TOPICS) {
            await().until(() -> scanned(jar, client, topic));
        }
    }

    /** False if the topic rolled over just then, and a node was asked that had not heard of it. */
    private boolean scanned(Path jar, int client, String topic) {
        HistoryRecorder.ScanCall call = recorder.scan(client, 0, topic);
        WalrusJar.Result tail = tail(jar, topic);
        if (tail.exitCode() != 0) {
            assertThat(tail.err()).contains("ERR NO_SEGMENT");
            return false;
        }
        call.saw(tail.out().lines().map(RollingUpgradeTest::entry).toList());
        return true;
    }

    private WalrusJar.Result tail(Path jar, String topic) {
        return cli(jar, "tail", topic, "--from", "beginning", "--format", "json");
    }

    private static PlacedValue entry(String line) {
        var entry = new JsonObject(line);
        return new PlacedValue(
                new Place(entry.getLong("segment"), entry.getLong("offset")),
                entry.getString("text"));
    }

    private static ConditionFactory await() {
        return Awaitility.await().atMost(WAIT).pollDelay(Duration.ZERO);
    }

    private static void tell(String line) {
        System.out.println("upgrade: " + line);
    }
}
