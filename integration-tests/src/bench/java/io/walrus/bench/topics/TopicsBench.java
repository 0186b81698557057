package io.walrus.bench.topics;

import io.walrus.bench.Build;
import io.walrus.bench.machine.Machine;
import io.walrus.bench.wire.NatsCluster;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The {@code topics} suite: tables on standard output, and each figure on standard error as soon as
 * it is known.
 *
 * <p>The exit code is 1 if Walrus failed or exceeded a time limit, and 2 for bad arguments. If
 * another system does so, that is only a result.
 */
public final class TopicsBench {
    private TopicsBench() {}

    /** Runs the suite and returns the exit code. */
    public static int run(String[] args, PrintStream out, PrintStream progress) throws Exception {
        TopicsOptions options;
        try {
            options = new TopicsOptions(List.of(args).subList(1, args.length));
        } catch (IllegalArgumentException e) {
            progress.println(e.getMessage() + "\n" + TopicsOptions.USAGE);
            return 2;
        }
        List<String> servers = new ArrayList<>(options.servers);
        if (!NatsCluster.isAvailable() && servers.remove("nats")) {
            progress.println("skipping nats: install nats-server, or go to build it");
        }
        options.baselines.forEach(build -> servers.add(build.name()));
        Files.createDirectories(options.results);
        StringBuilder report = new StringBuilder(Machine.describe(options.dir));
        report.append("\nCommand: `").append(String.join(" ", args)).append("`\n");
        Machine.warnIfBusy(progress);
        Figures figures = new Figures();
        boolean isGood = true;
        for (int round = 1; round <= options.rounds; round++) {
            List<String> order = new ArrayList<>(servers);
            Collections.rotate(order, 1 - round);
            for (int topics : options.topicCounts()) {
                for (String server : order) {
                    String name = server + "-" + topics + "-topics-round-" + round;
                    try (TopicCluster cluster = cluster(server, name, options)) {
                        Scenario scenario =
                                new Scenario(
                                        cluster,
                                        new Figures.Run(server, topics),
                                        options,
                                        figures,
                                        line -> progress.println(name + ": " + line));
                        isGood &= scenario.run() || !server.equals("walrus");
                    }
                }
            }
        }
        servers.forEach(
                server -> report.append('\n').append(figures.table(server, options.topicCounts())));
        for (String other : servers) {
            if (servers.contains("walrus") && !other.equals("walrus")) {
                report.append('\n').append(figures.comparison(other, options.topicCounts()));
            }
        }
        isGood &= !options.check || figures.reachesTarget(options.topicCounts());
        out.print(report);
        Path file = options.results.resolve("topics-" + System.currentTimeMillis() + ".md");
        Files.writeString(file, report);
        progress.println("written to " + file);
        return isGood ? 0 : 1;
    }

    private static TopicCluster cluster(String server, String name, TopicsOptions options)
            throws Exception {
        for (Build build : options.baselines) {
            if (build.name().equals(server)) {
                return new WalrusTopics(build, name, options);
            }
        }
        return switch (server) {
            case "nats" -> new NatsTopics(options);
            case "kafka" -> new KafkaTopics(name, options);

            default -> new WalrusTopics(Build.current(), name, options);
        };
    }
}
