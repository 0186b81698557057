/**
 * Creates, looks up, changes and deletes topics in the metadata of the cluster.
 *
 * <p>{@link io.walrus.node.operation.topic.TopicAdmin} creates and adds partitions, and {@link
 * io.walrus.node.operation.topic.TopicChanges} makes all other changes. A change that is not
 * applied fails its future with a typed refusal.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.operation.topic;
