/**
 * Finds the node that answers a request: this one, or another one to which it is forwarded.
 *
 * <p>{@link io.walrus.node.routing.Router} is the entry point; event loops of connections call it,
 * and replies come on any thread. {@link io.walrus.node.routing.Maintenance} does the periodic
 * work, and {@link io.walrus.node.routing.DataPlaneWiring} creates both. There is one handler for
 * each kind of request. What another node has forwarded is never forwarded again.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.routing;
