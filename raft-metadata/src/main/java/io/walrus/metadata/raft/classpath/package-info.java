/**
 * Checks the libraries that an application has put on the class path, before a member or a node
 * starts. An application's own dependencies can replace the versions that Walrus was built with.
 * Depends on no other package of Walrus.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.metadata.raft.classpath;
