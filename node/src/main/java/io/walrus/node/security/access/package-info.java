/**
 * Decides who a client is and what it may do, for the native protocol, the Kafka port and the
 * console.
 *
 * <p>A node has one {@link io.walrus.node.security.access.AccessControl}, which holds the current
 * {@link io.walrus.node.security.access.AccessRules}: the node's tokens file, and the cluster's
 * users and ACLs. It gives each connection an {@link io.walrus.node.security.access.AccessGate},
 * whose {@link io.walrus.node.security.access.Login} establishes the identity. Every decision is a
 * lookup in that identity's {@link io.walrus.node.security.access.Rights}. Each entry of the tokens
 * file compiles to ACLs of its own, and the cluster's ACLs never apply to it.
 *
 * <p>Requests that another node forwards are not checked again, because the node that received them
 * from the client has done so. Tokens and passwords are never logged.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.security.access;
