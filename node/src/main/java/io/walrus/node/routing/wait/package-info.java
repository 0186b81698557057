/**
 * The one way in which a request waits.
 *
 * <p>A request registers with {@link io.walrus.node.routing.wait.Waiters} for any number of
 * partitions, and checks for itself what it waits for whenever it is woken. {@link
 * io.walrus.node.routing.wait.Watches} brings the signals of other nodes.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.routing.wait;
