/**
 * Reaches the cluster's object store, without using the storage workers. A store that hangs
 * therefore delays no local request.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.storage.remote;
