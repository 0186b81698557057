/**
 * The replicated state: the Raft library's node, the state machine that applies what is committed,
 * and the way of a command to the leader and back.
 *
 * <p>A member does its bookkeeping on one thread, its {@link
 * io.walrus.metadata.raft.replication.SingleThreadExecutor}; "the owning thread" is that one. Only
 * the published view is for everybody.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.metadata.raft.replication;
