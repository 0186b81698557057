package io.walrus.bench.sick;

import static io.walrus.bench.sick.FaultyHosts.NODES;

import io.walrus.bench.Build;
import io.walrus.bench.wire.ClassCache;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Runs one product's trials one after another, and starts a cluster whenever one is needed. */
final class Lane {
    enum Product {
        WALRUS,
        KAFKA,
        NATS
    }

    private record Running(Cluster cluster, FaultyHosts hosts) {}

    final Product product;
    private final Path dir;
    private final Build build;
    private volatile @Nullable Running running;

    Lane(Product product, Path dir, Build build) {
        this.product = product;
        this.dir = dir;
        this.build = build;
    }

    void prepare(Trial trial) throws Exception {
        if (running == null) {
            var hosts = new FaultyHosts(dir, trial.logs);
            Cluster cluster =
                    switch (product) {
                        case WALRUS -> new WalrusNodes(hosts, build, new ClassCache(build, dir));
                        case KAFKA -> new KafkaNodes(hosts);
                        case NATS -> new NatsNodes(hosts);
                    };
            running = new Running(cluster, hosts);
            if (trial.plan.condition() == Overload.BUSY_DISKS) {
                hosts.mountDisks();
            }
            for (int node : NODES) {
                hosts.launch(node, cluster.server(node));
            }
        }
        running.cluster().prepare(trial);
    }

    void hold(Trial trial) throws Exception {
        if (running != null && !trial.hasFailed()) {
            trial.hold(running.cluster(), running.hosts());
        }
    }

    void verify(Trial trial) throws Exception {
        if (running != null && trial.hasResult()) {
            trial.heal(running.hosts());
            running.cluster().checkAfterFault(trial);
        }
    }

    void finish(Trial trial) throws Exception {
        try {
            trial.close();
        } finally {
            if (trial.hasFailed() || !isReusable()) {
                close();
            }
        }
    }

    private boolean isReusable() {
        return product == Product.KAFKA && running != null && running.hosts().areAllRunning();
    }

    /** The lock lets a shutdown hook call this too. */
    synchronized void close() throws IOException, InterruptedException {
        Running last = running;
        // The next trial needs new hosts even if these cannot be closed.
        running = null;
        if (last != null) {
            last.hosts().close();
        }
    }
}
