package io.walrus.bench.headline;

import io.walrus.bench.Build;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** One run of another suite. */
enum Part {
    TYPED("kafka --rows typed-*", "--rounds 5 --seconds 2 --warmup 60", 10),
    /** Three brokers need minutes to compile their code on two cores. */
    CLUSTER_CPU("kafka --rows cluster-cpu-*", "--rounds 3 --seconds 8 --warmup 170", 20),
    COMPRESSION("compression", "--rounds 3 --warmups 6 --mib 192", 6),
    SERVERS(
            "servers --rows connections,consuming,end-to-end",
            "--rounds 5 --seconds 1 --warmup 10.5 --warm-gib 1",
            6,
            Tool.REDIS,
            Tool.NATS),
    SERVERS_DURABLE(
            "servers --rows pipelined-durable,connections-durable,groups,one-in-flight-durable",
            "--rounds 4 --seconds 1 --warmup 7.5 --warm-gib 1",
            6,
            Tool.REDIS,
            Tool.NATS),
    START("servers --rows first-million", "--rounds 3", 3, Tool.REDIS),
    KAFKA_DURABLE(
            "kafka --rows durable-none-n1-p12",
            "--rounds 5 --seconds 1 --warmup 36 --warm-gib 1",
            4),
    /** The CPU rows run first, and are part of the consumer's warm-up. */
    KAFKA(
            "kafka --rows cpu-*,consume-none-n1-p12",
            "--rounds 5 --seconds 1 --warmup 15 --mib-max 256",
            10,
            Tool.KCAT),
    DISK(
            "disk --rows disk-16k*,disk-128k,disk-written-*",
            "--rounds 3 --seconds 3 --warmup 30",
            11),
    REPLICAS(
            "cluster --rows replicated-durable --first 2",
            "--rounds 3 --seconds 2 --warmup 45 --warm-gib 1",
            6,
            Tool.NATS),
    FAILOVER(
            "topics --failover-only --servers walrus --topics 1,2000 --no-warm-up",
            "--rounds 3 --settle 3",
            5),
    ENGINE_APPEND(
            "engine --rows no-sync --engines walrus,chronicle --no-references",
            "--rounds 3 --seconds 1 --warmup 4 --gib-max 1.5 --warm-gib 2",
            3),
    ENGINE_READ(
            "engine --rows read-back --engines walrus,chronicle --no-references",
            "--rounds 3 --seconds 1 --warmup 2 --fill-mib 512 --warm-gib 0",
            2),
    /** A round's ratio varies by a factor of three, so this part needs more rounds. */
    ENGINE_SCAN(
            "engine --rows scan-cost",
            "--rounds 11 --seconds 1 --warmup 1.5 --fill-mib 400 --warm-gib 0",
            4),
    ENGINE_DURABLE(
            "engine --rows small-appends", "--rounds 3 --seconds 1 --warmup 2 --warm-gib 1", 3);

    final List<Tool> tools;
    private final String rows;
    private final String sizes;
    private final int minutesMax;

    /**
     * @param minutesMax the time limit without baselines
     */
    Part(String rows, String sizes, int minutesMax, Tool... tools) {
        this.rows = rows;
        this.sizes = sizes;
        this.minutesMax = minutesMax;
        this.tools = List.of(tools);
    }

    static Part named(String label) {
        for (Part part : values()) {
            if (part.label().equals(label)) {
                return part;
            }
        }
        throw new IllegalArgumentException(
                "no part is named '" + label + "'; --list prints the parts");
    }

    String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns the suite's command line. */
    List<String> arguments(boolean isQuick, List<Build> baselines) {
        var arguments = new ArrayList<>(List.of(rows.split(" ")));
        arguments.addAll(1, List.of((isQuick ? "--quick" : sizes).split(" ")));
        for (Build build : included(baselines)) {
            arguments.addAll(List.of("--baseline", build.checkout().toString()));
        }
        return arguments;
    }

    /** Each baseline adds half of the limit. */
    Duration limit(List<Build> baselines) {
        return Duration.ofMinutes(minutesMax)
                .multipliedBy(2L + included(baselines).size())
                .dividedBy(2);
    }

    /** Clusters take too long to repeat for each build. */
    private List<Build> included(List<Build> baselines) {
        return switch (this) {
            case CLUSTER_CPU, COMPRESSION, REPLICAS, FAILOVER -> List.of();
            default -> baselines;
        };
    }
}
