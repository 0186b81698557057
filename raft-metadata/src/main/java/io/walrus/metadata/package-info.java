/**
 * The replicated state of the cluster (its nodes, topics, segments and their leaders) as an
 * immutable value, and the commands that change it.
 *
 * <p>{@link io.walrus.metadata.MetadataService} is the entry point, and {@link
 * io.walrus.metadata.ClusterMetadata} is the state. Both can be used from any thread. Applying a
 * command never involves a disk, a socket, a clock or a random number, so the same commands produce
 * the same state on every node.
 */
package io.walrus.metadata;
