/**
 * Builds the reports on a node, a topic and the cluster, for verbs such as STATE and METRICS and
 * for the HTTP port.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.observe.report;
