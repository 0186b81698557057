/**
 * Assembles a node: creates its parts in the order in which they need each other, opens its ports,
 * and explains a start that fails.
 *
 * <p>{@link io.walrus.node.wiring.NodeWiring} is the entry point, and only the public API in {@code
 * io.walrus.node} calls it. A new part is created and connected here, and does its work in a
 * package of its own.
 *
 * <p>The client port opens last. A port or directory that is in use is reported before anything has
 * changed.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.wiring;
