package io.walrus.client.bus;

import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.json.JsonObject;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;

/**
 * Runs an {@link EventBusBridge} with its own client.
 *
 * <p>The configuration contains the keys of {@link EventBusBridgeOptions}, and those of {@link
 * WalrusClientOptions} under {@code client}. An unknown key fails the deployment. Undeploying waits
 * for the messages in flight.
 *
 * <p>Deploy only one instance if messages are published to a {@code toTopics} address, because
 * every instance stores its own copy of them.
 */
public final class EventBusBridgeVerticle extends VerticleBase {

    private WalrusClient client;
    private EventBusBridge bridge;

    /** Called by Vert.x when the verticle is deployed by name. */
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
