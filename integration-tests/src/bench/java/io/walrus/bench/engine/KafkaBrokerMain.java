package io.walrus.bench.engine;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import kafka.Kafka;
import kafka.tools.StorageTool;
import org.apache.kafka.common.Uuid;

/**
 * A Kafka broker and controller in its own JVM, alone or one of several: formats the directory if
 * it is new, then serves until killed or until its parent is gone.
 */
public final class KafkaBrokerMain {
    /**
     * A system property that starts with this prefix overrides the broker setting that follows it.
     */
    public static final String SETTING_PREFIX = "broker.";

    private KafkaBrokerMain() {}

    /**
     * {@code args}: the directory and the client port; the controller gets the port after it. For
     * one of several, behind these: its id, the id of the cluster, and the voters.
     */
    public static void main(String[] args) throws Exception {
        ParentWatch.start();
        Path directory = Path.of(args[0]);
        int port = Integer.parseInt(args[1]);
        Path config = directory.resolve("server.properties");
        try (var out = Files.newBufferedWriter(config)) {
            settings(directory.resolve("log"), port, args).store(out, null);
        }
        Path id = directory.resolve("cluster.id");
        if (Files.notExists(id)) {
            String clusterId = args.length > 2 ? args[3] : Uuid.randomUuid().toString();
            String[] format = {"format", "--cluster-id", clusterId, "--config", config.toString()};
            int code = StorageTool.execute(format, System.out);
            if (code != 0) {
                throw new IllegalStateException(
                        "formatting the Kafka log directory answered " + code);
            }
            Files.writeString(id, clusterId);
        }
        Kafka.main(new String[] {config.toString()});
    }

    private static Properties settings(Path logs, int port, String[] args) {
        String id = args.length > 2 ? args[2] : "1";
        Properties settings = new Properties();
        settings.setProperty("process.roles", "broker,controller");
        settings.setProperty("node.id", id);
        settings.setProperty(
                "controller.quorum.voters",
                args.length > 2 ? args[4] : "1@127.0.0.1:" + (port + 1));
        settings.setProperty(
                "listeners",
                "PLAINTEXT://127.0.0.1:" + port + ",CONTROLLER://127.0.0.1:" + (port + 1));
        settings.setProperty("controller.listener.names", "CONTROLLER");
        settings.setProperty("log.dirs", logs.toString());
        settings.setProperty("num.partitions", "1");
        settings.setProperty("offsets.topic.replication.factor", "1");
        settings.setProperty("transaction.state.log.replication.factor", "1");
        settings.setProperty("transaction.state.log.min.isr", "1");
        // Three brokers on few processors are late with their heartbeats, and would change leaders
        // all the time.
        settings.setProperty("broker.session.timeout.ms", "60000");
        settings.setProperty("replica.lag.time.max.ms", "60000");
        settings.setProperty("controller.quorum.election.timeout.ms", "10000");
        settings.setProperty("controller.quorum.fetch.timeout.ms", "20000");
        for (String name : System.getProperties().stringPropertyNames()) {
            if (name.startsWith(SETTING_PREFIX)) {
                settings.setProperty(
                        name.substring(SETTING_PREFIX.length()), System.getProperty(name));
            }
        }
        return settings;
    }
}
