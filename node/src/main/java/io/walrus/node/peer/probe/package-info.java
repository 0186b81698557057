/**
 * Probes the links between nodes, finds the node that is to blame for bad ones, and spreads each
 * node's verdict on itself. Start with {@link io.walrus.node.peer.probe.LinkMonitor}.
 *
 * <p>This package is internal.
 */
package io.walrus.node.peer.probe;
