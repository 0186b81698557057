/**
 * The operations that choose their own node, or wait for one. Each takes typed arguments and ends a
 * {@link io.walrus.node.routing.Call}. The verb handlers bind them to their requests, which {@link
 * io.walrus.node.operation.routed.RoutedDataPlane} also makes. Any thread may call; nothing blocks.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.operation.routed;
