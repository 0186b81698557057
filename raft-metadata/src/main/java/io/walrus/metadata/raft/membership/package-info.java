/**
 * Who is a member and where: finding a cluster, joining it, coming back at another address,
 * draining, and leaving.
 *
 * <p>The leader changes the members one at a time. A node repeats what it asks for until the
 * replicated state shows it, so that lost answers and new leaders do no harm.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.metadata.raft.membership;
