package io.walrus.client.bus;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.MessageConsumer;

/** Runs in a process of its own, in which the client is a module. */
final class CodecOnModulePath {

    private CodecOnModulePath() {}

    public static void main(String[] none) {
        Vertx vertx = Vertx.vertx();
        vertx.eventBus().registerDefaultCodec(Order.class, new Order.Codec());
        var bodies = new MessageBodies(vertx.eventBus());
        try {
            bodies.encode(new Order(2), null);
        } catch (IllegalStateException refused) {
            System.out.println("refused: " + refused.getMessage());
        }
        bodies.register(Order.class, new Order.Codec());
        System.out.println("written: " + bodies.encode(new Order(2), null).codec());
        MessageConsumer<Object> consumer =
                vertx.eventBus().consumer("orders").pause().handler(message -> {});
        Future<Void> handled =
                new Publication(vertx, "orders", new DeliveryOptions()).publish("eggs");
        System.out.println("handled while paused: " + handled.isComplete());
        consumer.resume();
        handled.onComplete(
                result -> {
                    System.out.println("handled: " + result.succeeded());
                    vertx.close();
                });
    }
}
