/**
 * The Walrus client for Vert.x. Create a {@link io.walrus.client.WalrusClient}, and ask it for a
 * {@link io.walrus.client.TypedTopic}, which appends, works, delivers, and gives a table or a key's
 * history:
 *
 * <pre>{@code
 * TypedTopic<String, Order> orders = client.topic("orders", Codec.string(), Codec.json(Order.class));
 *
 * orders.create()
 *         .compose(ok -> orders.append("ada", new Order("tea")))
 *         .compose(ok -> orders.group("billing").create(new TopicGroupOptions()))
 *         .onSuccess(ok -> orders.work("billing", new GroupWorkerOptions(), this::bill));
 * }</pre>
 *
 * <p>To change several topics atomically, use a {@link io.walrus.client.Transaction}.
 *
 * <p>The client may be called from any thread. A future completes on the caller's Vert.x context.
 * If the caller has none, it completes on the client's event loop, which must not be blocked. Only
 * {@link io.walrus.client.BlockingClient} blocks the calling thread, and nothing in this package
 * reads environment variables. The client resends idempotent appends automatically, and streams and
 * workers retry transient failures. Any other request is retried only if the application sends it
 * again.
 */
package io.walrus.client;
