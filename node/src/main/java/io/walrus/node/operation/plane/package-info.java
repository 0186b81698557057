/**
 * The typed interface of the data plane, {@link io.walrus.node.operation.plane.DataPlane}, and the
 * values that it returns.
 *
 * <p>The native protocol, the Kafka listener, the console and the node's own background work call
 * this interface. A value that this node produces reaches its caller as it is. Each value has one
 * {@link io.walrus.node.routing.ReplyCodec}, which is used only for native clients and other nodes.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.operation.plane;
