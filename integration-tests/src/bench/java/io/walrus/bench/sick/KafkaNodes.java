package io.walrus.bench.sick;

import static io.walrus.bench.sick.FaultyHosts.NODES;
import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import io.walrus.bench.engine.KafkaBrokerMain;
import io.walrus.bench.kafka.KafkaCommand;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/** Kafka brokers that are also the controllers. They can serve one trial after another. */
final class KafkaNodes implements Cluster {
    private static final int CONTROLLER_PORT = KafkaTraffic.PORT + 1;
    private static final List<String> SETTINGS =
            List.of(
                    "log.flush.interval.messages=1",
                    "min.insync.replicas=2",
                    "offsets.topic.replication.factor=3",
                    "offsets.topic.num.partitions=3",
                    "auto.create.topics.enable=false",
                    "log.cleaner.dedupe.buffer.size=4194304",
                    // These restore Kafka's defaults, which other suites raise.
                    "broker.session.timeout.ms=9000",
                    "replica.lag.time.max.ms=30000");

    private final FaultyHosts hosts;
    private final String clusterId = Uuid.randomUuid().toString();
    private @Nullable Admin admin;

    KafkaNodes(FaultyHosts hosts) {
        this.hosts = hosts;
    }

    @Override
    public ProcessBuilder server(int node) throws IOException {
        var settings = new ArrayList<>(SETTINGS);
        settings.add(
                "listeners=PLAINTEXT://%s,CONTROLLER://%s"
                        .formatted(
                                hosts.address(node, KafkaTraffic.PORT),
                                hosts.address(node, CONTROLLER_PORT)));
        settings.add(
                "controller.quorum.voters="
                        + NODES.stream()
                                .map(id -> id + "@" + hosts.address(id, CONTROLLER_PORT))
                                .collect(joining(",")));
        var options = new ArrayList<>(JVM_OPTIONS);
        settings.forEach(setting -> options.add("-D" + KafkaBrokerMain.SETTING_PREFIX + setting));
        int[] ports = NODES.stream().mapToInt(id -> KafkaTraffic.PORT).toArray();
        return KafkaCommand.of(node - 1, ports, hosts.dataDir(node), clusterId, options);
    }

    @Override
    public void prepare(Trial trial) throws Exception {
        Admin connected = KafkaTraffic.admin(hosts, trial);
        admin = connected;
        hosts.await("Kafka to recover from the previous fault", () -> restoreLeaders(connected));
        connected.deleteTopics(connected.listTopics().names().get()).all().get();
        new KafkaTraffic(hosts, trial, trial.addLoad("Kafka")).start(connected);
    }

    private static boolean restoreLeaders(Admin admin) throws Exception {
        admin.electLeaders(ElectionType.PREFERRED, null).partitions().get();
        Set<String> topics =
                admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
        var quorum = admin.describeMetadataQuorum().quorumInfo().get();
        return KafkaTraffic.partitions(admin, topics).stream().allMatch(KafkaNodes::isRestored)
                && Stream.concat(quorum.voters().stream(), quorum.observers().stream())
                        .allMatch(replica -> replica.logEndOffset() >= quorum.highWatermark());
    }

    private static boolean isRestored(TopicPartitionInfo partition) {
        return partition.isr().size() == NODES.size()
                && partition.replicas().get(0).equals(partition.leader());
    }

    @Override
    public int metadataLeader() throws Exception {
        return requireNonNull(admin).describeMetadataQuorum().quorumInfo().get().leaderId();
    }
}
