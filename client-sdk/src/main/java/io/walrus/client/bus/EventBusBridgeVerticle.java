package io.walrus.client.bus;

import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.json.JsonObject;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;

/**
 * Runs an {@link EventBusBridge} with a client of its own.
 *
 * <p>The configuration has the keys of {@link EventBusBridgeOptions}, and under {@code client}
 * those of {@link WalrusClientOptions}. An unknown key fails the deployment. Undeploying waits for
 * the messages that consumers have.
 */
public final class EventBusBridgeVerticle extends VerticleBase {

    private WalrusClient client;
    private EventBusBridge bridge;

    /** Vert.x calls this when it deploys the class by name. */
    public EventBusBridgeVerticle() {}

    @Override
    public Future<?> start() {
        JsonObject json = config().copy();
        var clientOptions = new WalrusClientOptions(json.getJsonObject("client", new JsonObject()));
        json.remove("client");
        var options = new EventBusBridgeOptions(json);
        client = WalrusClient.create(vertx, clientOptions);
        return DurableEventBus.create(vertx, client, new DurableEventBusOptions())
                .bridge(options)
                .onSuccess(started -> bridge = started);
    }

    @Override
    public Future<?> stop() {
        return bridge.close().eventually(client::close);
    }
}
