/**
 * Collects the facts for reports and metrics: the node's state, the counts of topics and replicas,
 * lag, and the conditions of other nodes.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.observe.status;
