/**
 * The implementation of the metadata service, which replicates the state with Raft over the
 * metadata port and stores it on disk.
 *
 * <p>The entry point is {@link io.walrus.metadata.raft.RaftMetadata}, which is thread-safe and
 * non-blocking. The subpackages are internal. No other package depends on the Raft library, and
 * this package never handles the entries of a topic.
 */
package io.walrus.metadata.raft;
