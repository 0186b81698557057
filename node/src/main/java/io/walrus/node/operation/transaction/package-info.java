/**
 * The coordinators of transactions, which fence producers, store each decision and send its
 * markers. Both protocols reach them through {@link
 * io.walrus.node.operation.transaction.Transactions}.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.operation.transaction;
