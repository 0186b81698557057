/**
 * Decides from the nodes' conditions whether the cluster is healthy, and gives the reasons. Nothing
 * here asks another node.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.observe.health;
