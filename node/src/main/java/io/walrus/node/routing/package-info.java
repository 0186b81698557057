/**
 * Finds the node that answers a request: this one, or another one to which it is forwarded.
 *
 * <p>{@link io.walrus.node.routing.Router} takes a request, and its handler tells {@link
 * io.walrus.node.routing.RequestForwarder} which node has to answer. {@link
 * io.walrus.node.routing.RoutedDataPlane} sends typed calls the same way. What another node has
 * forwarded is never forwarded again.
 *
 * <p>{@link io.walrus.node.routing.RoutingVerticle} creates the routing and closes it.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.routing;
