/**
 * Requests from this node to the others, over their client ports.
 *
 * <p>{@link io.walrus.node.peer.PeerLinks} is the entry point. Any thread may call, nothing blocks,
 * and replies come on event loops. Connections are pooled and pipelined and have limits and
 * time-outs of their own, so a hung node blocks no one who does not need it. Requests are never
 * repeated here.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.peer;
