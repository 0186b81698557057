package io.walrus.node;

import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.LocalMap;
import io.vertx.core.shareddata.Shareable;
import io.walrus.text.JsonText;
import java.util.Optional;

/**
 * A verticle that runs a node. Deploy it by the name {@code walrus:node} or by this class, and pass
 * the node's options as the deployment's JSON configuration (see {@link NodeOptions#fromJson}).
 *
 * <p>{@link WalrusNode#deployed} returns the running node. Undeploying the verticle stops the node
 * in the same way as {@link WalrusNode#stop}, and so does closing Vert.x, once the other verticles
 * have stopped. The verticle can then be deployed again on the same directory.
 */
public final class NodeVerticle extends VerticleBase {

    private static final String NODES = "walrus.nodes";

    private record Deployed(WalrusNode node) implements Shareable {}

    private WalrusNode node;

    @Override
    public Future<?> start() {
        int instances = context.getInstanceCount();
        if (instances > 1) {
            throw new IllegalArgumentException(
                    "walrus:node must be deployed with 1 instance, got %s. A node already uses several event loops, so remove setInstances from its deployment; your own verticles may have any number."
                            .formatted(instances));
        }
        node = WalrusNode.create(vertx, NodeOptions.fromJson(JsonText.encode(config())));
        return node.start()
                .onSuccess(
                        started -> nodes(vertx).put(node.options().nodeId(), new Deployed(node)));
    }

    @Override
    public Future<?> stop() {
        if (node.isVertxClosing()) {
            // The node waits for the other verticles, and this one's parent may be among them.
            node.stopped().onComplete(stopped -> unregister());
            return Future.succeededFuture();
        }
        unregister();
        return node.stop();
    }

    private void unregister() {
        nodes(vertx).removeIfPresent(node.options().nodeId(), new Deployed(node));
    }

    static Optional<WalrusNode> find(Vertx vertx, int nodeId) {
        return Optional.ofNullable(nodes(vertx).get(nodeId)).map(Deployed::node);
    }

    private static LocalMap<Integer, Deployed> nodes(Vertx vertx) {
        return vertx.sharedData().getLocalMap(NODES);
    }
}
