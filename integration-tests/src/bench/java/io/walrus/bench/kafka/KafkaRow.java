package io.walrus.bench.kafka;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** One line of the result table: what is measured, and under which load. */
record KafkaRow(Measure measure, Workload workload) {

    private static final String BYTES_UNIT = "network bytes per byte";
    private static final String CPU_UNIT = "ms of server CPU per GB";
    private static final String CLUSTER_CPU_UNIT = "ms of cluster CPU per GB";
    private static final String RECORD_CPU_UNIT = "ns of CPU per record";

    /** The cluster and the topic that a run uses. */
    record Workload(int nodes, int partitions, String codec, boolean isDurable) {}

    /** A quantity, with its target for the ratio of Walrus to Kafka. NaN means no target. */
    enum Measure {
        DURABLE("durable-%3$s-n%1$d-p%2$d", "records/s", 3),
        PRODUCE("produce-%3$s-n%1$d-p%2$d", "records/s", 1),
        CONSUME("consume-%3$s-n%1$d-p%2$d", "records/s", 1),
        CPU_PRODUCE("cpu-produce-%3$s", CPU_UNIT, 0.6),
        CPU_CONSUME("cpu-consume-%3$s", CPU_UNIT, 1),
        TYPED_APPEND("typed-append-cpu", RECORD_CPU_UNIT, 1),
        TYPED_APPEND_CLIENT("typed-append-client", RECORD_CPU_UNIT, Double.NaN),
        TYPED_APPEND_SERVER("typed-append-server", RECORD_CPU_UNIT, Double.NaN),
        TYPED_ALLOCATED("typed-append-allocated", "bytes per record", 2),
        TYPED_READ("typed-read-cpu", RECORD_CPU_UNIT, 1),
        TYPED_READ_CLIENT("typed-read-client", RECORD_CPU_UNIT, Double.NaN),
        TYPED_READ_SERVER("typed-read-server", RECORD_CPU_UNIT, Double.NaN),
        CLUSTER_COMPRESSED("cluster-cpu-compressed", CLUSTER_CPU_UNIT, 0.8),
        CLUSTER_UNCOMPRESSED("cluster-cpu-uncompressed", CLUSTER_CPU_UNIT, Double.NaN),
        LINK_PRODUCE("link-produce-%3$s", "records/s", 1.1),
        LINK_CONSUME("link-consume-%3$s", "records/s", 1.1),
        BYTES_PRODUCE("bytes-produce-%3$s", BYTES_UNIT, 1.1),
        BYTES_CONSUME("bytes-consume-%3$s", BYTES_UNIT, 1.1),
        TXN_COMMITS("txn-commits-%4$s-n%1$d", "commits/s", 2),
        TXN_P50("txn-p50-%4$s-n%1$d", "µs", 1),
        TXN_P99("txn-p99-%4$s-n%1$d", "µs", 1),
        TXN_PRODUCE("txn-produce-%4$s-n%1$d", "records/s", Double.NaN),
        TXN_SHARE("txn-share-%4$s-n%1$d", "% of the rate without", Double.NaN),
        SHARE_RATE("share-rate-%4$s", "records/s", 1.2),
        SHARE_P50("share-p50-%4$s", "µs", 1),
        SHARE_P99("share-p99-%4$s", "µs", 1),
        SHARE_EVEN("share-cluster-even", "records/s", 1),
        SHARE_SKEWED("share-cluster-skewed", "records/s", 1),
        SHARE_BYTES("share-cluster-bytes", "bytes per record", 1.1),
        START("start-n%d", "ms", 0.5),
        FIRST_START("first-start-n%d", "ms", Double.NaN),
        MEMORY_IDLE("memory-idle-n%d", "MiB per node", 0.5),
        MEMORY_BUSY("memory-busy-n%d", "MiB per node", 1),
        MEMORY_ANONYMOUS("memory-anonymous-n%d", "MiB per node", Double.NaN),
        DISK("disk-%3$s", "% of the payload", 1),
        TIME_LOOKUP("time-lookup-%3$s", "µs", 3),
        TIME_SMALL_BATCHES("time-lookup-small", "µs", 3),
        TIME_RESTARTED("time-lookup-restarted", "µs", 3),
        TIME_FIRST("time-lookup-first", "µs", 3),
        COLD_READ("cold-read", "records/s", 1.2),
        LINK_HISTORY("link-history", "records/s", 1.1),
        BYTES_HISTORY("bytes-history", BYTES_UNIT, 0.25),
        P99_COMPRESSING("p99-compressing", "% of the p99 without", Double.NaN),
        P99_COMPACTING("p99-compacting", "% of the p99 without", Double.NaN),
        COMPACT("compact-10m", "ms", 1),
        COMPACT_MORE_RECORDS("compact-100m", "ms", Double.NaN),
        COMPACT_MORE_KEYS("compact-100m-keys-10m", "ms", Double.NaN);

        private final String nameFormat;
        final String unit;
        final double target;

        Measure(String nameFormat, String unit, double target) {
            this.nameFormat = nameFormat;
            this.unit = unit;
            this.target = target;
        }

        boolean isRate() {
            return unit.endsWith("/s");
        }

        boolean needsLimitedLink() {
            return nameFormat.startsWith("link-") || unit.equals(BYTES_UNIT);
        }

        String numberFormat() {
            return unit.equals(BYTES_UNIT) ? "%.3f" : this == DISK ? "%.1f" : "%,.0f";
        }

        boolean isTransactional() {
            return nameFormat.startsWith("txn-");
        }

        boolean usesShareGroup() {
            return nameFormat.startsWith("share-");
        }

        boolean isTyped() {
            return nameFormat.startsWith("typed-");
        }

        boolean isClusterCpuTime() {
            return unit.equals(CLUSTER_CPU_UNIT);
        }

        boolean isLookup() {
            return nameFormat.startsWith("time-lookup-");
        }

        boolean followsRestart() {
            return this == TIME_RESTARTED || this == TIME_FIRST;
        }

        boolean needsNewServers() {
            return this == START || this == FIRST_START || this == MEMORY_IDLE;
        }

        boolean isCpuTime() {
            return unit.equals(CPU_UNIT);
        }

        boolean hasTimedWarmUp() {
            return !needsNewServers()
                    && !isOfSealedData()
                    && !isCpuTime()
                    && !isTyped()
                    && !isClusterCpuTime();
        }

        boolean isOfSealedData() {
            return compareTo(DISK) >= 0;
        }
    }

    static List<KafkaRow> all() {
        List<KafkaRow> rows = new ArrayList<>();
        for (Measure measure : List.of(Measure.DURABLE, Measure.PRODUCE, Measure.CONSUME)) {
            boolean isDurable = measure == Measure.DURABLE;
            for (String codec : isDurable ? List.of("none") : List.of("none", "lz4")) {
                for (int nodes : List.of(1, 3)) {
                    for (int partitions : List.of(1, 12)) {
                        rows.add(
                                new KafkaRow(
                                        measure,
                                        new Workload(nodes, partitions, codec, isDurable)));
                    }
                }
            }
        }
        for (Measure measure : List.of(Measure.CPU_PRODUCE, Measure.CPU_CONSUME)) {
            for (String codec : List.of("none", "lz4")) {
                rows.add(new KafkaRow(measure, new Workload(1, 12, codec, false)));
            }
        }
        for (Measure measure :
                List.of(
                        Measure.START,
                        Measure.FIRST_START,
                        Measure.MEMORY_IDLE,
                        Measure.MEMORY_BUSY,
                        Measure.MEMORY_ANONYMOUS)) {
            for (int nodes : List.of(1, 3)) {
                int partitions = measure.needsNewServers() ? 1 : 12;
                rows.add(
                        new KafkaRow(
                                measure,
                                new Workload(
                                        nodes, partitions, "none", measure.needsNewServers())));
            }
        }
        for (String codec : List.of("none", "lz4", "zstd")) {
            rows.add(new KafkaRow(Measure.DISK, new Workload(1, 1, codec, false)));
        }
        rows.add(new KafkaRow(Measure.TIME_LOOKUP, new Workload(1, 1, "lz4", false)));
        for (Measure measure : Measure.values()) {
            if (measure.isOfSealedData()
                    && measure != Measure.DISK
                    && !measure.needsLimitedLink()) {
                rows.add(new KafkaRow(measure, new Workload(1, 1, "none", false)));
            }
        }
        for (Measure measure : Measure.values()) {
            if (measure.isTyped()) {
                rows.add(new KafkaRow(measure, TypedRows.WORKLOAD));
            } else if (measure.isClusterCpuTime()) {
                rows.add(new KafkaRow(measure, ClusterCpuRows.WORKLOAD));
            } else if (measure.isTransactional()) {
                for (boolean isDurable : List.of(true, false)) {
                    for (int nodes : List.of(1, 3)) {
                        rows.add(new KafkaRow(measure, new Workload(nodes, 1, "none", isDurable)));
                    }
                }
            } else if (measure.nameFormat.startsWith("share-cluster-")) {
                String codec = measure == Measure.SHARE_BYTES ? "zstd" : "none";
                rows.add(new KafkaRow(measure, new Workload(3, 12, codec, true)));
            } else if (measure.usesShareGroup()) {
                for (boolean isDurable : List.of(true, false)) {
                    rows.add(new KafkaRow(measure, new Workload(1, 1, "none", isDurable)));
                }
            }
        }
        return rows;
    }

    /** Returns the rows of the {@code link} suite. */
    static List<KafkaRow> onLimitedLink() {
        List<KafkaRow> rows = new ArrayList<>();
        for (Measure measure : Measure.values()) {
            if (measure.needsLimitedLink() && measure.isOfSealedData()) {
                rows.add(new KafkaRow(measure, new Workload(3, 1, "none", false)));
            } else if (measure.needsLimitedLink()) {
                for (String codec : List.of("lz4", "zstd")) {
                    rows.add(new KafkaRow(measure, new Workload(3, 12, codec, false)));
                }
            }
        }
        return rows;
    }

    /** Returns the target for the ratio of Walrus to Kafka, or NaN if there is none. */
    double target() {
        if (measure == Measure.CPU_PRODUCE && !workload.codec().equals("none")) {
            return 0.8;
        }
        if (measure == Measure.SHARE_RATE && workload.isDurable()) {
            return 3;
        }
        boolean mustLead =
                measure == Measure.CONSUME
                        || (measure == Measure.PRODUCE && workload.partitions() > 1);
        return mustLead && workload.nodes() == 1 ? 1.2 : measure.target;
    }

    String name() {
        return String.format(
                Locale.ROOT,
                measure.nameFormat,
                workload.nodes(),
                workload.partitions(),
                workload.codec(),
                workload.isDurable() ? "durable" : "no-sync");
    }
}
