/**
 * Checks the libraries that an application has put on the class path, before a member or a node
 * starts. An application's own dependencies can replace the versions that Walrus was built with.
 * Depends on no other package of Walrus.
 *
 * <p>protobuf is checked, not shaded. JRaft's signatures use protobuf types, so relocating protobuf
 * means shipping a rewritten JRaft. Under its own name, that copy would clash with an application's
 * JRaft. Under another name, it would change the class names that nodes exchange on the wire. A
 * node therefore parses one JRaft message when it starts, and refuses to start if that fails.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.metadata.raft.classpath;
