/**
 * Helpers that the client and the command line share with the node.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.internal;
