/**
 * Requests from this node to the others, over their client ports.
 *
 * <p>{@link io.walrus.node.peer.PeerLinks} is the entry point. Any thread may call, nothing blocks,
 * and replies come on event loops. Connections are pooled and pipelined and have limits and
 * time-outs of their own, so a hung node blocks no one who does not need it. Requests are never
 * repeated here.
 *
 * <p>Each event loop has its own pipelined connections to the client port of every other node, and
 * a topic's appends stay on one connection while any of them is in flight.
 *
 * <ul>
 *   <li>A new connection carries no request until {@code AUTH} has proved the cluster, and {@code
 *       Peer} has compared the node and store in {@code HELLO} with the metadata.
 *   <li>A request carries the topic's id or the segment's epoch, so it cannot reach a later topic
 *       with the same name. The exception is a forwarded append, which uses the name, as its client
 *       did.
 *   <li>A request is forwarded at most once. If the reply is lost, the client receives {@code
 *       UNKNOWN}.
 *   <li>A hung node does not block requests for other nodes. A request that holds up others gets
 *       only a quarter of the RPC timeout. After one failure, {@code CircuitBreaker} allows a
 *       single trial request at a time.
 * </ul>
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.peer;
