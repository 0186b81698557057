/**
 * Finds the node that answers a request: this one, or another one to which it is forwarded.
 *
 * <p>{@link io.walrus.node.routing.Router} finds the partition of a request and runs its operation,
 * which uses a {@link io.walrus.node.routing.Call} to return a value or to name another node.
 * Requests from connections and typed calls take the same route. What another node has forwarded is
 * never forwarded again.
 *
 * <p>{@link io.walrus.node.routing.RoutingVerticle} creates the routing and closes it.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.routing;
