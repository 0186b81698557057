/**
 * The HTTP port of a node: metrics for Prometheus, health checks, a JSON API and the console page.
 *
 * <p>{@link io.walrus.node.adapter.console.ConsoleVerticle} is the entry point. It runs on one
 * event loop; reports that may block are made on a worker thread. Read-only: no request changes
 * anything, and none is trusted to come from the console page. Names and payloads are sent as JSON
 * only, and the page shows them as text only.
 *
 * <h2>Segments</h2>
 *
 * <p>Each cell is a segment, with the colour and number of the node that wrote it. A dashed cell is
 * open. A striped cell is a segment whose leader is down and whose entry count is unknown. A black
 * corner marks a missing replica. Click a cell or press Enter to read its entries.
 *
 * <p>A row has the newest 100 segments of its topic. A topic with several partitions shows their
 * open segments, and expands to one row for each of its first 100 partitions. The timeline shows
 * the segments as they were at earlier events.
 *
 * <p>The live tail keeps the last 500 entries. If more than 50 arrive in a second, it shows the
 * newest and says how many it skipped.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.adapter.console;
