/**
 * Helpers that the client and the command line share with the node. The module exports them only so
 * that the node can use them when the client is on the module path.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.internal;
