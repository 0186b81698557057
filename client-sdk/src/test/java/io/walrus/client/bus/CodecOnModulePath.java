package io.walrus.client.bus;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.MessageConsumer;
import io.walrus.client.CommandTransport;
import io.walrus.client.WalrusClient;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;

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
        System.out.println(
                "has Micrometer: " + ModuleLayer.boot().findModule("micrometer.core").isPresent());
        WalrusClient.over(vertx, new AcceptingTransport())
                .put("orders", Buffer.buffer("eggs"))
                .await();
        System.out.println("appended");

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

    private static final class AcceptingTransport implements CommandTransport {
        @Override
        public Future<Reply> send(Command command) {
            return Future.succeededFuture(new Reply.Ok());
        }

        @Override
        public Future<Void> close() {
            return Future.succeededFuture();
        }
    }
}
