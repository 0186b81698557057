package io.walrus.bench.headline;

import io.walrus.bench.Samples;
import io.walrus.bench.Spread;
import io.walrus.bench.Table;
import io.walrus.bench.headline.Section.Column;
import java.util.List;

/**
 * One line of the page, and usually one bar of the chart.
 *
 * @param row the name of its samples
 * @param target the ratio to the first peer: a minimum for a rate, and otherwise a maximum
 */
record Headline(Part part, String row, String title, String unit, double target, InChart inChart) {
    enum InChart {
        /** At the top whatever its result, because it is what most users run. */
        FIRST,
        BY_RESULT,
        /** The line only explains another one, or its peer is not a competitor. */
        ABSENT
    }

    static final List<Headline> ALL =
            List.of(
                    new Headline(
                                    Part.TYPED,
                                    "typed-append-cpu",
                                    "Typed append, CPU",
                                    "ns/record",
                                    1)
                            .shown(InChart.FIRST),
                    new Headline(
                                    Part.TYPED,
                                    "typed-append-client",
                                    "Typed append, client's CPU",
                                    "ns/record")
                            .shown(InChart.ABSENT),
                    new Headline(
                                    Part.TYPED,
                                    "typed-append-server",
                                    "Typed append, server's CPU",
                                    "ns/record")
                            .shown(InChart.ABSENT),
                    new Headline(
                            Part.TYPED,
                            "typed-append-allocated",
                            "Typed append, allocation",
                            "bytes/record",
                            2),
                    new Headline(Part.TYPED, "typed-read-cpu", "Typed reader, CPU", "ns/record", 1),
                    new Headline(
                                    Part.CLUSTER_CPU,
                                    "cluster-cpu-compressed",
                                    "Three nodes, CPU with compression",
                                    "ms/GB",
                                    0.8)
                            .shown(InChart.FIRST),
                    new Headline(
                            Part.CLUSTER_CPU,
                            "cluster-cpu-uncompressed",
                            "Three nodes, CPU before compression",
                            "ms/GB"),
                    new Headline(
                                    Part.COMPRESSION,
                                    "sealed-segment: CPU seconds per GB",
                                    "Compressing a segment, CPU",
                                    "s/GB",
                                    3)
                            .shown(InChart.ABSENT),
                    new Headline(
                            Part.SERVERS_DURABLE,
                            "pipelined-durable: entries/s",
                            "Pipelined appends, durable",
                            "entries/s"),
                    new Headline(
                            Part.SERVERS_DURABLE,
                            "connections-durable: entries/s",
                            "Ten connections, durable",
                            "entries/s",
                            2.5),
                    new Headline(
                            Part.SERVERS,
                            "connections: entries/s",
                            "Ten connections, no sync",
                            "entries/s",
                            2.5),
                    new Headline(Part.SERVERS, "consuming: entries/s", "One consumer", "entries/s"),
                    new Headline(
                            Part.SERVERS_DURABLE,
                            "groups: entries/s",
                            "Ten workers, durable",
                            "entries/s"),
                    new Headline(
                            Part.SERVERS_DURABLE,
                            "one-in-flight-durable: p50",
                            "One durable append, p50",
                            "µs"),
                    new Headline(
                            Part.SERVERS_DURABLE,
                            "one-in-flight-durable: p99",
                            "One durable append, p99",
                            "µs"),
                    new Headline(
                            Part.SERVERS, "end-to-end: p50", "Producer to consumer, p50", "µs", 1),
                    new Headline(
                            Part.SERVERS, "end-to-end: p99", "Producer to consumer, p99", "µs"),
                    new Headline(
                            Part.START,
                            "first-million: done",
                            "Startup and a million durable entries",
                            "ms",
                            0.35),
                    new Headline(
                            Part.KAFKA_DURABLE,
                            "durable-none-n1-p12",
                            "Kafka producer, durable",
                            "records/s"),
                    new Headline(Part.KAFKA, "consume-none-n1-p12", "Kafka consumer", "records/s"),
                    new Headline(
                            Part.KAFKA, "cpu-produce-none", "Server CPU to produce", "ms/GB", 0.6),
                    new Headline(
                            Part.KAFKA,
                            "cpu-produce-lz4",
                            "Server CPU to produce, lz4",
                            "ms/GB",
                            0.8),
                    new Headline(
                            Part.KAFKA, "cpu-consume-none", "Server CPU to consume", "ms/GB", 1),
                    new Headline(
                            Part.KAFKA,
                            "cpu-consume-lz4",
                            "Server CPU to consume, lz4",
                            "ms/GB",
                            1),
                    new Headline(Part.DISK, "disk-16k", "Cloud disk, batches of 16 kB", "MB/s"),
                    new Headline(
                            Part.DISK,
                            "disk-16k-p100",
                            "Cloud disk, 16 kB, 100 partitions",
                            "MB/s"),
                    new Headline(Part.DISK, "disk-128k", "Cloud disk, batches of 128 kB", "MB/s"),
                    new Headline(
                            Part.DISK,
                            "disk-written-16k",
                            "Bytes written, batches of 16 kB",
                            "per byte"),
                    new Headline(
                            Part.DISK,
                            "disk-written-128k",
                            "Bytes written, batches of 128 kB",
                            "per byte"),
                    new Headline(
                            Part.REPLICAS,
                            "replicated-durable",
                            "Three replicas, durable",
                            "entries/s"),
                    new Headline(Part.FAILOVER, "RESUMED", "Failover of 2,000 topics", "s", 3),
                    new Headline(
                            Part.ENGINE_APPEND,
                            "no-sync: rate",
                            "Embedded appends, no sync",
                            "entries/s",
                            1),
                    new Headline(Part.ENGINE_READ, "read-back: rate", "Embedded scan", "entries/s"),
                    new Headline(
                                    Part.ENGINE_SCAN,
                                    "scan-cost: cpuNanosPerOperation",
                                    "Embedded scan, CPU",
                                    "ns/entry",
                                    1.4)
                            .shown(InChart.ABSENT),
                    new Headline(
                            Part.ENGINE_DURABLE,
                            "small-appends: cpuNanosPerOperation",
                            "Embedded durable appends, CPU",
                            "ns/entry",
                            1));

    Headline(Part part, String row, String title, String unit) {
        this(part, row, title, unit, Double.NaN);
    }

    Headline(Part part, String row, String title, String unit, double target) {
        this(part, row, title, unit, target, InChart.BY_RESULT);
    }

    private Headline shown(InChart place) {
        return new Headline(part, row, title, unit, target, place);
    }

    Section section() {
        return switch (part) {
            case TYPED -> Section.TYPED;
            case CLUSTER_CPU -> Section.CLUSTER;
            case COMPRESSION -> Section.COMPRESSION;
            case SERVERS, SERVERS_DURABLE, START -> Section.SERVERS;
            case KAFKA_DURABLE, KAFKA -> Section.KAFKA;
            case DISK -> Section.DISK;
            case REPLICAS -> Section.REPLICAS;
            case FAILOVER -> Section.FAILOVER;
            case ENGINE_APPEND, ENGINE_READ -> Section.ENGINE;
            case ENGINE_SCAN -> Section.SCAN;
            case ENGINE_DURABLE -> Section.ARCHIVE;
        };
    }

    Column firstPeer() {
        return section().peers.get(0);
    }

    String median(Samples samples, Column column) {
        return Table.number(samples.values(row, column.system()).median());
    }

    Spread ratios(Samples samples, String system) {
        return samples.ratios(row, section().ours.system(), system);
    }

    boolean isMeasured(Samples samples) {
        return ratios(samples, firstPeer().system()).min() > 0;
    }

    int rounds(Samples samples) {
        return samples.count(row, section().ours.system());
    }

    String verdict(Samples samples) {
        if (Double.isNaN(target) || !isMeasured(samples)) {
            return "";
        }
        double ratio = ratios(samples, firstPeer().system()).median();
        boolean isMet = isRate() ? ratio >= target : ratio <= target;
        return (isRate() ? "at least " : "at most ") + target + (isMet ? ": met" : ": MISSED");
    }

    /** Compares Walrus with the best peer. */
    Chart.Bar bar(Samples samples) {
        List<String> systems = section().peers.stream().map(Column::system).toList();
        String best = samples.best(row, systems, !isRate()).orElseThrow();
        Spread ratios = ratios(samples, best);
        return new Chart.Bar(
                title,
                section().peers.get(systems.indexOf(best)).title(),
                isRate() ? ratios : ratios.inverted());
    }

    private boolean isRate() {
        return unit.endsWith("/s");
    }
}
