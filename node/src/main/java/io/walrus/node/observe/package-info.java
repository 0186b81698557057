/**
 * Monitoring: reports, metrics and events of a node.
 *
 * <p>{@link io.walrus.node.observe.report.NodeReports} makes the JSON of STATE, METRICS, TOPICS and
 * HELLO; {@link io.walrus.node.observe.page.HttpReports} makes what the HTTP port serves. {@link
 * io.walrus.node.observe.status.HealthCheck} asks all nodes, and {@link
 * io.walrus.node.observe.health.Verdict} decides whether the cluster is healthy. {@link
 * io.walrus.node.observe.metrics.NodeMetrics} counts as an observer of the storage package. Any
 * thread may call: reports are made from immutable views and counters, which {@link
 * io.walrus.node.observe.status.NodeStatus} provides. Nothing here changes the node, and only the
 * check of free disk space touches the file system.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.observe;
