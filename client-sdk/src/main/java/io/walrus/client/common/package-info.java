/**
 * Holds what the client shares with its connections: contexts, limits, pauses, and the interfaces
 * through which producers reach leaders. It depends on neither of the two.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.client.common;
