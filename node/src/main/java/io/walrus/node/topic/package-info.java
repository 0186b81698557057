/**
 * Creates, looks up, changes and deletes topics in the metadata of the cluster.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.topic;
