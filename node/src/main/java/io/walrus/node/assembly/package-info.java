/**
 * Assembles a node: creates its parts in the order in which they need each other, opens its ports,
 * and explains a start that fails.
 *
 * <p>{@link io.walrus.node.assembly.NodeWiring} is the entry point, and only the public API in
 * {@code io.walrus.node} calls it. A new part is created and connected here, and does its work in a
 * package of its own.
 *
 * <p>The client port opens last, except to explain a {@code BlockedStart}. A port or directory that
 * is in use is reported before anything has changed.
 *
 * <ul>
 *   <li>Event loops, one per two processors: client connections, routing, small reads and writes,
 *       and replication
 *   <li>{@code walrus-storage-…}: the reads and writes that might block
 *   <li>{@code walrus-wal-committer}: the group commit under {@code --fsync each}, unless appends
 *       come one at a time
 *   <li>{@code walrus-wal-flusher} and other {@code walrus-wal-…} threads: all other syncs,
 *       checkpoints, the preparation of files and the completion of futures
 *   <li>{@code walrus-timer-N}: retries and the other timers of {@code Scheduler}
 *   <li>{@code walrus-kafka-groups}: Kafka's group coordinator
 *   <li>{@code metadata-port}: the Raft port, so that neither clients nor the application can delay
 *       a heartbeat
 *   <li>{@code metadata-N}, {@code metadata-N-work}: leases, proposals, membership and JRaft's
 *       requests
 *   <li>JRaft's state machine thread: metadata commands
 *   <li>{@code metadata-N-callbacks}: listeners for metadata changes, so that a slow one cannot
 *       delay a lease
 * </ul>
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.assembly;
