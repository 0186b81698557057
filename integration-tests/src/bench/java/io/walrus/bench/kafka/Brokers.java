package io.walrus.bench.kafka;

import static java.util.stream.Collectors.joining;

import io.walrus.bench.Build;
import io.walrus.bench.Comparison;
import io.walrus.bench.engine.KafkaBrokerMain;
import io.walrus.bench.machine.Machine;
import io.walrus.bench.machine.ProcessorTime;
import io.walrus.bench.wire.ClassCache;
import io.walrus.bench.wire.Peers;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/** A new cluster of Walrus nodes or Kafka brokers on loopback. Closing it deletes its data. */
final class Brokers implements AutoCloseable {
    /** Kafka, or a build of Walrus. Each has one instance. */
    static final class Kind {
        static final Kind WALRUS = new Kind(Build.current());
        static final Kind KAFKA = new Kind(null);

        private final @Nullable Build build;

        Kind(@Nullable Build build) {
            this.build = build;
        }

        Build build() {
            return Objects.requireNonNull(build, "Kafka is not a build of Walrus");
        }

        String label() {
            return build == null ? "kafka" : build.name();
        }
    }

    record Replica(int node, int partition) {}

    private static final Duration START_TIMEOUT = Duration.ofMinutes(3);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(20);

    final Kind kind;
    private final KafkaOptions options;
    private final int nodes;
    private final boolean isDurable;
    private final Path dir;
    private final int[] ports;
    private final int[] nativePorts;
    private final List<Process> processes = new ArrayList<>();
    private final String clusterId = Uuid.randomUuid().toString();
    private final Admin admin;
    private final Set<KafkaRow.Workload> failedWorkloads = new HashSet<>();
    private int topicCount;

    /** Prepares the cluster without starting it. */
    Brokers(Kind kind, int nodes, boolean isDurable, KafkaOptions options) throws IOException {
        this.kind = kind;
        this.options = options;
        this.nodes = nodes;
        this.isDurable = isDurable;
        this.dir = Files.createTempDirectory(options.dir, kind.label()).toAbsolutePath();
        int[] free = Peers.freePortPairs(2 * nodes);
        this.ports = Arrays.copyOf(free, nodes);
        this.nativePorts = Arrays.copyOfRange(free, nodes, free.length);
        this.admin = Admin.create(eagerClient());
    }

    /**
     * Runs a workload, and returns false if a baseline has ever failed at it. An older build may
     * lack a feature, which must not end the runs of the other systems.
     */
    boolean attempt(KafkaRow.Workload workload, Comparison.Step run, PrintStream progress)
            throws Exception {
        if (failedWorkloads.contains(workload)) {
            return false;
        }
        try {
            run.run();
            return true;
        } catch (IOException | ExecutionException | RuntimeException failure) {
            if (!Build.isBaseline(kind.label())) {
                throw failure;
            }
            progress.println(kind.label() + " failed, and now skips " + workload + ": " + failure);
            failedWorkloads.add(workload);
            return false;
        }
    }

    /** Starts all nodes at once, and waits until they have formed a cluster. */
    void start(boolean usesClassArchive) throws IOException, InterruptedException {
        for (int node = 0; node < nodes; node++) {
            Path data = Files.createDirectories(dir.resolve("node" + node));
            ProcessBuilder command = kind == Kind.KAFKA ? kafka(node, data) : walrus(node, data);
            command.command().addAll(0, options.serverPrefix);
            command.environment()
                    .putAll(
                            usesClassArchive && kind != Kind.KAFKA
                                    ? new ClassCache(kind.build(), options.dir).environment()
                                    : Map.of("XDG_CACHE_HOME", "/dev/null"));
            processes.add(
                    command.redirectErrorStream(true)
                            .redirectOutput(ProcessBuilder.Redirect.appendTo(log(node).toFile()))
                            .start());
        }
        long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
        while (!isFormed()) {
            if (System.nanoTime() - deadline > 0
                    || !processes.stream().allMatch(Process::isAlive)) {
                throw new IOException(
                        kind.label() + " did not start; see the logs beside " + log(0));
            }
            Thread.sleep(20);
        }
    }

    /** Stops the nodes, evicts their files from the page cache, and starts them again. */
    void restartCold(boolean usesClassArchive) throws IOException, InterruptedException {
        processes.forEach(Process::destroy);
        for (Process process : processes) {
            process.waitFor();
        }
        processes.clear();
        syncDisk();
        Machine.evict(dir);
        start(usesClassArchive);
    }

    private boolean isFormed() throws InterruptedException {
        try {
            return admin.describeCluster(new DescribeClusterOptions().timeoutMs(1000))
                            .nodes()
                            .get()
                            .size()
                    == nodes;
        } catch (ExecutionException notYet) {
            return false;
        }
    }

    /** The transaction log and the share state get the replicas and durability of the topics. */
    private ProcessBuilder kafka(int node, Path data) {
        List<String> settings = new ArrayList<>();
        settings.add("transaction.state.log.replication.factor=" + nodes);
        settings.add("transaction.state.log.min.isr=" + (nodes / 2 + 1));
        settings.add("share.coordinator.state.topic.replication.factor=" + nodes);
        settings.add("share.coordinator.state.topic.min.isr=" + (nodes / 2 + 1));
        // Kafka limits the locks of a partition, and Walrus those of a consumer. With Kafka's
        // default of 2,000, only four consumers could hold a full poll.
        settings.add("group.share.partition.max.record.locks=10000");
        settings.add("group.share.max.partition.max.record.locks=10000");
        // Joining is not measured, but would take five seconds in every run.
        settings.add("group.share.heartbeat.interval.ms=500");
        settings.add("group.share.min.heartbeat.interval.ms=500");
        settings.add("group.share.assignment.interval.ms=0");
        if (isDurable) {
            settings.add("log.flush.interval.messages=1");
        }
        settings.addAll(options.brokerSettings);
        List<String> jvm = new ArrayList<>(List.of("-Xmx" + options.heap));
        settings.forEach(setting -> jvm.add("-D" + KafkaBrokerMain.SETTING_PREFIX + setting));
        return KafkaCommand.of(node, ports, data, clusterId, jvm);
    }

    private ProcessBuilder walrus(int node, Path data) {

        List<String> command =
                new ArrayList<>(
                        List.of(
                                kind.build().launcher().toString(),
                                "node",
                                "--node-id",
                                Integer.toString(node + 1),
                                "--data-dir",
                                data.toString(),
                                "--client-port",
                                Integer.toString(nativePorts[node]),
                                "--kafka-port",
                                Integer.toString(ports[node]),
                                "--raft-port",
                                Integer.toString(ports[node] + 1),
                                "--fsync",
                                isDurable ? "each" : "none"));
        if (node > 0) {
            command.addAll(List.of("--join", "127.0.0.1:" + (ports[0] + 1)));
        }
        command.addAll(options.walrusFlags);
        ProcessBuilder builder = new ProcessBuilder(command);
        // The node's own warm-up would compete with Kafka's runs for the processors.
        builder.environment().put("WALRUS_WARM_UP", "0");
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment()
                .put(
                        "JDK_JAVA_OPTIONS",
                        "-Xmx"
                                + options.heap
                                + (kind == Kind.WALRUS ? " " + options.walrusJvm : ""));
        return builder;
    }

    int firstPort() {
        return ports[0];
    }

    String addresses() {
        return Arrays.stream(ports).mapToObj(port -> "127.0.0.1:" + port).collect(joining(","));
    }

    /** Returns the address at which the first node serves the system's own client. */
    String nativeAddress() {
        return "127.0.0.1:" + (kind == Kind.KAFKA ? ports : nativePorts)[0];
    }

    /** Returns a client's config with one setting, followed by properties of the form K=V. */
    Map<String, Object> clientConfig(String name, String value, List<String> properties) {
        Map<String, Object> config =
                new HashMap<>(Map.of("bootstrap.servers", addresses(), name, value));
        for (String property : properties) {
            String[] parts = property.split("=", 2);
            config.put(parts[0], parts[1]);
        }
        return config;
    }

    /**
     * Creates a topic on all nodes, and returns once each partition has acknowledged one record.
     */
    String createTopic(int partitions, Map<String, String> settings)
            throws ExecutionException, InterruptedException {
        return createTopic(partitions, settings, new byte[1]);
    }

    /** The same, with the value of that record. */
    String createTopic(int partitions, Map<String, String> settings, byte[] firstValue)
            throws ExecutionException, InterruptedException {
        String topic = "bench-" + ++topicCount;
        Map<String, String> configs = new HashMap<>(settings);
        if (kind == Kind.KAFKA) {
            configs.put("min.insync.replicas", Integer.toString(nodes / 2 + 1));
        }
        admin.createTopics(List.of(new NewTopic(topic, partitions, (short) nodes).configs(configs)))
                .all()
                .get();
        try (var producer =
                new KafkaProducer<>(
                        eagerClient(), new ByteArraySerializer(), new ByteArraySerializer())) {
            for (int partition = 0; partition < partitions; partition++) {
                producer.send(new ProducerRecord<>(topic, partition, null, firstValue)).get();
            }
        }
        return topic;
    }

    void configure(String topic, Map<String, String> settings)
            throws ExecutionException, InterruptedException {
        configure(new ConfigResource(ConfigResource.Type.TOPIC, topic), settings);
    }

    void configureGroup(String group, Map<String, String> settings)
            throws ExecutionException, InterruptedException {
        configure(new ConfigResource(ConfigResource.Type.GROUP, group), settings);
    }

    private void configure(ConfigResource resource, Map<String, String> settings)
            throws ExecutionException, InterruptedException {
        List<AlterConfigOp> changes = new ArrayList<>();
        settings.forEach(
                (name, value) ->
                        changes.add(
                                new AlterConfigOp(
                                        new ConfigEntry(name, value), AlterConfigOp.OpType.SET)));
        admin.incrementalAlterConfigs(Map.of(resource, changes)).all().get();
    }

    /** Fails if Kafka should sync, but does not sync the topic that stores acknowledgements. */
    void checkShareStateSyncs() throws ExecutionException, InterruptedException, IOException {
        if (kind != Kind.KAFKA || !isDurable) {
            return;
        }
        var state = new ConfigResource(ConfigResource.Type.TOPIC, "__share_group_state");
        for (Config config : admin.describeConfigs(List.of(state)).all().get().values()) {
            String interval = config.get("flush.messages").value();
            if (!interval.equals("1")) {
                throw new IOException(
                        "expected flush.messages=1 for " + state.name() + ", got " + interval);
            }
        }
    }

    /** Returns the size of the topic's largest replica, as DescribeLogDirs reports it. */
    long storedBytes(String topic) throws ExecutionException, InterruptedException {
        return replicaBytes(topic).max().orElse(0);
    }

    long totalBytes(String topic) throws ExecutionException, InterruptedException {
        return replicaBytes(topic).sum();
    }

    private LongStream replicaBytes(String topic) throws ExecutionException, InterruptedException {
        return replicaSizes(topic).values().stream().mapToLong(Long::longValue);
    }

    Map<Replica, Long> replicaSizes(String topic) throws ExecutionException, InterruptedException {
        List<Integer> ids = IntStream.rangeClosed(1, nodes).boxed().toList();
        Map<Replica, Long> sizes = new HashMap<>();
        for (var node : admin.describeLogDirs(ids).allDescriptions().get().entrySet()) {
            for (LogDirDescription logDir : node.getValue().values()) {
                for (var replica : logDir.replicaInfos().entrySet()) {
                    if (replica.getKey().topic().equals(topic)) {
                        sizes.put(
                                new Replica(node.getKey(), replica.getKey().partition()),
                                replica.getValue().size());
                    }
                }
            }
        }
        return sizes;
    }

    /** Returns the number of records in the topic, apart from those of {@link #createTopic}. */
    long recordCount(String topic, int partitions) throws ExecutionException, InterruptedException {
        Map<TopicPartition, OffsetSpec> ends = new HashMap<>();
        for (int partition = 0; partition < partitions; partition++) {
            ends.put(new TopicPartition(topic, partition), OffsetSpec.latest());
        }
        return admin.listOffsets(ends).all().get().values().stream()
                .mapToLong(end -> end.offset() - 1)
                .sum();
    }

    /** Fails unless the topic has exactly the records that were acknowledged. */
    void requireRecords(String topic, int partitions, long acknowledged)
            throws ExecutionException, InterruptedException, IOException {
        long stored = recordCount(topic, partitions);
        if (stored != acknowledged) {
            throw new IOException(
                    "%s acknowledged %s records, but stores %s"
                            .formatted(kind.label(), acknowledged, stored));
        }
    }

    /** Deletes the topic and flushes the page cache, so that the next run finds an idle disk. */
    void deleteTopic(String topic) throws ExecutionException, InterruptedException, IOException {
        admin.deleteTopics(List.of(topic)).all().get();
        syncDisk();
    }

    void syncDisk() throws IOException, InterruptedException {
        new ProcessBuilder("sync", "--file-system", dir.toString()).start().waitFor();
    }

    /** Returns a field of {@code /proc/PID/status}, such as VmRSS, averaged over the nodes. */
    double memoryMib(String field) throws IOException {
        long kib = 0;
        for (Process process : processes) {
            for (String line :
                    Files.readAllLines(Path.of("/proc", Long.toString(process.pid()), "status"))) {
                if (line.startsWith(field + ":")) {
                    kib += Long.parseLong(line.replaceAll("\\D", ""));
                }
            }
        }
        return kib / 1024.0 / nodes;
    }

    /** Returns the processor time that all nodes have used so far. */
    long cpuNanos() {
        return processes.stream()
                .mapToLong(
                        process ->
                                process.info().totalCpuDuration().orElse(Duration.ZERO).toNanos())
                .sum();
    }

    ProcessorTime processorTime() throws IOException {
        return ProcessorTime.of(processes.stream().map(Process::toHandle).toList());
    }

    /** Returns the disk space that the file system has allocated to all nodes. */
    long diskBytes() throws IOException {
        return Machine.diskBytes(dir);
    }

    /** Short backoffs keep the client's own waiting out of the time to the first record. */
    private Map<String, Object> eagerClient() {
        return Map.of(
                "bootstrap.servers",
                addresses(),
                "reconnect.backoff.ms",
                20,
                "reconnect.backoff.max.ms",
                20,
                "retry.backoff.ms",
                20,
                "retry.backoff.max.ms",
                20,
                "metadata.recovery.strategy",
                "none");
    }

    private Path log(int node) {
        return options.results.resolve(kind.label() + "-node" + (node + 1) + ".log");
    }

    @Override
    public void close() throws IOException {
        admin.close(Duration.ZERO);
        if (kind == Kind.WALRUS && !options.walrusJvm.isEmpty()) {
            // A profiler writes its results when the JVM exits normally.
            processes.forEach(Process::destroy);
            processes.forEach(
                    process ->
                            process.onExit()
                                    .completeOnTimeout(
                                            process, STOP_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                                    .join());
        }
        Peers.end(processes, dir);
    }
}
