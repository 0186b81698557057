/**
 * The Walrus client for Vert.x. Start with {@link io.walrus.client.WalrusClient}.
 *
 * <p>The client may be called from any thread. A future completes on the caller's Vert.x context.
 * If the caller has none, it completes on the client's event loop, which must not be blocked. Only
 * {@link io.walrus.client.BlockingClient} blocks the calling thread, and nothing in this package
 * reads environment variables. The client resends idempotent appends automatically, and streams and
 * workers retry transient failures. Any other request is retried only if the application sends it
 * again.
 */
package io.walrus.client;
