package io.walrus.bench.headline;

import io.walrus.bench.Build;
import io.walrus.bench.Comparison.Side;
import io.walrus.bench.Samples;
import io.walrus.testing.ManualPage;
import java.util.ArrayList;
import java.util.List;

/** A table of the page, and the systems that it compares. */
enum Section {
    TYPED(Column.WALRUS, Column.KAFKA),
    CLUSTER(Column.WALRUS, Column.KAFKA),
    COMPRESSION(
            new Column(Side.SUBJECT.name(), "Three replicas"),
            new Column(Side.REFERENCE.name(), "zstd alone")),
    SERVERS(Column.WALRUS, new Column("redis", "Redis"), Column.NATS),
    KAFKA(Column.WALRUS, Column.KAFKA),
    DISK(
            Column.WALRUS,
            new Column("kafka", "Kafka, syncing"),
            new Column("kafka-no-sync", "Kafka, no sync")),
    REPLICAS(Column.WALRUS, Column.NATS),
    FAILOVER(new Column("walrus-2000", "2,000 topics"), new Column("walrus-1", "1 topic")),
    ENGINE(Column.WALRUS, new Column("chronicle", "Chronicle")),
    SCAN(Column.WALRUS, new Column("copy", "Plain copy")),
    ARCHIVE(Column.WALRUS, new Column("aeron", "Aeron Archive"));

    /** A system's names in the samples and on the page. */
    record Column(String system, String title) {
        static final Column WALRUS = new Column(Build.CURRENT, "Walrus");
        static final Column KAFKA = new Column("kafka", "Kafka");
        static final Column NATS = new Column("nats", "NATS");
    }

    final Column ours;

    /** The first peer takes part in every row, and the targets refer to it. */
    final List<Column> peers;

    Section(Column ours, Column... peers) {
        this.ours = ours;
        this.peers = List.of(peers);
    }

    /** Returns the table for the page, which has neither targets nor baselines. */
    String table(Samples samples) {
        var titles = new ArrayList<>(List.of("Workload", "Unit", ours.title()));
        peers.forEach(peer -> titles.add(peer.title()));
        peers.forEach(peer -> titles.add(ours.title() + " ÷ " + peer.title()));
        var table = new StringBuilder(heading(titles));
        for (Headline headline : Headline.ALL) {
            if (headline.section() == this) {
                var cells =
                        new ArrayList<>(
                                List.of(
                                        headline.title(),
                                        headline.unit(),
                                        headline.median(samples, ours)));
                peers.forEach(peer -> cells.add(headline.median(samples, peer)));
                peers.forEach(
                        peer -> cells.add(headline.ratios(samples, peer.system()).text("%.2f")));
                table.append(ManualPage.line(cells));
            }
        }
        return table.toString();
    }

    /** Returns the start of a Markdown table in which numbers follow two columns of text. */
    static String heading(List<String> titles) {
        return ManualPage.line(titles) + "|---|---|" + "---:|".repeat(titles.size() - 2) + "\n";
    }
}
