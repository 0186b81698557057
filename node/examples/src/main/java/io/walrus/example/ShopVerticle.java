package io.walrus.example;

import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.http.HttpServer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.BodyHandler;
import io.vertx.ext.web.handler.HttpException;
import io.walrus.client.Codec;
import io.walrus.client.OffsetConflictException;
import io.walrus.client.TopicOptions;
import io.walrus.client.TypedTopic;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import io.walrus.node.WalrusNode;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The shop's topics and its HTTP API. Every replica of the shop runs one. */
final class ShopVerticle extends VerticleBase {

    private static final Logger LOG = LoggerFactory.getLogger(ShopVerticle.class);
    private static final int BODY_BYTES_MAX = 256;
    private static final String BAD_ORDER = "expected JSON with a product and a positive quantity";

    private final WalrusNode node;
    private final String host;
    private final int port;
    private final TypedTopic<String, OrderEvent> events;
    private final TypedTopic<String, OrderEvent> shipments;
    private final TypedTopic<String, Long> totals;
    private final Orders orders;
    private @Nullable Sales sales;
    private @Nullable HttpServer server;

    ShopVerticle(WalrusNode node, String host, int port) {
        this.node = node;
        this.host = host;
        this.port = port;
        WalrusClient client = node.client();
        this.events = client.topic("order-events", Codec.string(), Codec.json(OrderEvent.class));
        this.shipments = client.topic("shipments", Codec.string(), Codec.json(OrderEvent.class));
        this.totals = client.topic("sales", Codec.string(), Codec.json(Long.class));
        this.orders = new Orders(events);
    }

    @Override
    public Future<?> start() {
        var compacted = new TopicOptions().setCompacted(true);
        return Future.all(events.create(), shipments.create(), totals.create(1, compacted))
                .compose(ok -> Sales.start(events, shipments, totals))
                .compose(this::listen);
    }

    private Future<?> listen(Sales started) {
        sales = started;
        server = vertx.createHttpServer().requestHandler(routes(started));
        return server.listen(port, host)
                .onSuccess(open -> LOG.info("Serving http://{}:{}/", host, open.actualPort()));
    }

    /** The node keeps working until this has finished, so the last requests are still stored. */
    @Override
    public Future<?> stop() {
        if (server == null || sales == null) {
            return Future.succeededFuture();
        }
        return server.shutdown(15, TimeUnit.SECONDS).eventually(sales::close);
    }

    private Router routes(Sales sales) {
        Router router = Router.router(vertx);
        router.route().handler(BodyHandler.create(false).setBodyLimit(BODY_BYTES_MAX));
        router.put("/orders/:id").respond(this::place);
        router.post("/orders/:id/ship").respond(http -> orders.ship(http.pathParam("id")));
        router.post("/orders/:id/cancel").respond(http -> orders.cancel(http.pathParam("id")));
        router.get("/sales/:product")
                .handler(http -> http.json(sales.unitsOf(http.pathParam("product"))));
        router.get("/ready").handler(this::reportReadiness);
        router.route().failureHandler(ShopVerticle::refuse);
        return router;
    }

    private Future<OrderEvent> place(RoutingContext http) {
        if (!http.body().isEmpty()
                && http.body().buffer().toJsonValue() instanceof JsonObject order
                && order.getValue("product") instanceof String product
                && order.getValue("quantity") instanceof Integer quantity
                && !product.isBlank()
                && quantity > 0) {
            return orders.place(http.pathParam("id"), product, quantity);
        }
        throw new HttpException(400, BAD_ORDER);
    }

    private void reportReadiness(RoutingContext http) {
        node.readiness()
                .onSuccess(state -> http.response().setStatusCode(state.isReady() ? 200 : 503))
                .compose(state -> http.end(state.toString()))
                .onFailure(http::fail);
    }

    private static void refuse(RoutingContext http) {
        Throwable failure = http.failure();
        if (failure == null) {
            http.response().setStatusCode(http.statusCode()).end();
        } else if (failure instanceof HttpException refusal) {
            http.response().setStatusCode(refusal.getStatusCode()).end(refusal.getPayload());
        } else if (failure instanceof DecodeException) {
            http.response().setStatusCode(400).end(BAD_ORDER);
        } else if (failure instanceof OffsetConflictException
                || (failure instanceof WalrusClientException walrus && walrus.mayRetry())) {
            http.response().setStatusCode(503).end("try again: " + failure.getMessage());
        } else {
            http.next();
        }
    }
}
