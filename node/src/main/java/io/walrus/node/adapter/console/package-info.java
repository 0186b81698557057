/**
 * The HTTP port of a node: metrics for Prometheus, health checks, a JSON API and the console page.
 *
 * <p>{@link io.walrus.node.adapter.console.ConsoleVerticle} is the entry point. It runs on one
 * event loop; reports that may block are made on a worker thread. Only the requests of {@code
 * ActionApi} change anything, and no request is trusted to come from the console page. Names and
 * payloads are sent as JSON only, and the page shows them as text only.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.adapter.console;
