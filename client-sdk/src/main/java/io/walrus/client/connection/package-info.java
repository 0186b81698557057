/**
 * Connects a client to its cluster over TCP, and chooses the node and the connection for each
 * request. {@link io.walrus.client.connection.Connections} is the only entry point.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.client.connection;
