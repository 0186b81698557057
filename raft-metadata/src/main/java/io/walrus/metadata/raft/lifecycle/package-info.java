/**
 * Starts a member, connects its parts, and stops it again.
 *
 * <p>Starting and stopping block, on threads of their own. What goes wrong for good, such as a
 * damaged disk or the removal from the cluster, stops the member and is told to whoever runs it.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.metadata.raft.lifecycle;
