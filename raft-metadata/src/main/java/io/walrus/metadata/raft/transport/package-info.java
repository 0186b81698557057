/**
 * Connections between members: one port for each member, and one connection to each other one, over
 * which the Raft library's messages and our own travel.
 *
 * <p>Two members prove to each other that they know the shared secret before they say anything
 * else. A call fails as not sent, refused, or unanswered, so that the caller knows whether it may
 * have happened. {@link io.walrus.metadata.raft.transport.PortSecurity} describes how a connection
 * switches to TLS.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.metadata.raft.transport;
