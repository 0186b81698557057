/**
 * May this node write, right now? A pure answer from the cluster's state, the node's lease deadline
 * and the time.
 *
 * <p>Anybody may call in, on any thread. Times are nanoseconds of a monotonic clock that the caller
 * reads; this package never reads one, never waits and never touches a disk or a socket.
 *
 * <p>Only a silent node loses its segments. On an overloaded machine, a lease can expire although
 * its heartbeats arrive. A takeover would then add thousands of recoveries to the load. The leader
 * therefore waits until it has also heard nothing for a full lease, and for three heartbeat periods
 * after its own election or a pause. The exception is a node that alone is starved of CPU time,
 * while the others serve promptly.
 *
 * <p>This package is internal and can change in any release, except for {@link
 * io.walrus.metadata.lease.LeaseHolder}, which the API mentions.
 */
package io.walrus.metadata.lease;
