/**
 * The leader's side of an open segment. One writer checks the lease, writes the waiting appends,
 * and acknowledges them once a majority has them.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.storage.write;
