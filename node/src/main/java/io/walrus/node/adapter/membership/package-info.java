/**
 * Carries out the requests that drain a node, end a drain, or take a node out of the cluster, and
 * publishes the node's addresses.
 *
 * <p>{@link io.walrus.node.adapter.membership.RaftMembershipChanges} hands over the node's segments
 * before it changes the members of the Raft group. Any thread may call it, and nothing blocks.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.adapter.membership;
