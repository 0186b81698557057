/**
 * Who is a member and where: finding a cluster, joining it, coming back at another address,
 * draining, and leaving.
 *
 * <p>The leader changes the members one at a time. A node repeats what it asks for until the
 * replicated state shows it, so that lost answers and new leaders do no harm.
 *
 * <p>At most five members vote. Every commit and every lease needs a majority of the voters, so
 * more voters only add latency. The leader promotes a learner before it demotes or removes a voter,
 * so the number of failures that the cluster can survive does not drop in between. JRaft cannot
 * change a role in one step. If the leader fails between removing a member and adding it in its new
 * role, that member joins again automatically.
 *
 * <p>A new store waits before it replaces a node's old store. The old store's lease must have
 * expired, and it must have been removed from the voters. An empty log must never vote in place of
 * a full one.
 *
 * <p>A node listens before it creates a cluster. A node with an empty directory cannot know whether
 * it used to be a member. If it was, the other members try to reach it ten times per second, so 300
 * ms is enough to hear them.
 *
 * <p>A member is identified by its store, not by its address. JRaft names members {@code
 * host:port}, and records those names in its log and its vote. Walrus treats them as plain names.
 * Our transport looks up the current address in the metadata, or takes it from a more recent
 * handshake. The alternative, removing and re-adding a member, needs a majority, and there is none
 * when all nodes move at once.
 *
 * <ul>
 *   <li>With a leader, a new address takes effect once the lease of the member's previous run has
 *       expired.
 *   <li>Without a leader, members accept the new address when nothing answers at the old one within
 *       a second.
 *   <li>A copied directory presents the same secret and store as the original. It is detected
 *       because it lacks a later boot, or because the original still answers.
 *   <li>Two cases go undetected. One is a copy that was taken during the member's last run and is
 *       started after the member has stopped. The other is a network partition at that moment while
 *       the cluster lacks a leader.
 * </ul>
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.metadata.raft.membership;
