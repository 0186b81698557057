package io.walrus.node.observe.page;

import io.walrus.metadata.NodeMetadata;
import io.walrus.node.observe.health.FakeNodeStatus;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.operation.transaction.Transactions;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Creates the queries of console pages for tests in other packages. */
public final class Queries {

    private Queries() {}

    /** Returns a query that may see everything, and runs on the calling thread. */
    public static ClusterQuery over(DataPlane plane) {
        var source =
                new ClusterQuery.Source() {
                    @Override
                    public CompletionStage<DataPlane> plane() {
                        return CompletableFuture.completedStage(plane);
                    }

                    @Override
                    public CompletionStage<Transactions> transactions() {
                        throw new UnsupportedOperationException();
                    }

                    @Override
                    public CompletionStage<NodeLoad> loadOf(NodeMetadata node) {
                        throw new UnsupportedOperationException();
                    }
                };
        var everything =
                new ClusterQuery.Scope() {
                    @Override
                    public boolean seesAll() {
                        return true;
                    }

                    @Override
                    public boolean sees(String topic) {
                        return true;
                    }
                };
        return new ClusterQuery.Factory(source, new FakeNodeStatus(), 60_000)
                .start(Runnable::run, everything);
    }
}
