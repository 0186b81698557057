/**
 * Access control: which token may do what on which topic.
 *
 * <p>{@link io.walrus.node.security.access.AccessGate} checks the requests of one connection,
 * {@link io.walrus.node.security.access.AccessRules} is the content of a tokens file as an
 * immutable value, {@link io.walrus.node.security.access.NewToken} generates a token, and {@link
 * io.walrus.node.security.access.ScramUser} gives its rights to a user name and password. Any
 * thread; no files, no clock. Tokens are compared by their hash, and are neither kept nor logged.
 * Requests that another node forwards are not checked again: the node that received them from the
 * client has done so.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.security.access;
