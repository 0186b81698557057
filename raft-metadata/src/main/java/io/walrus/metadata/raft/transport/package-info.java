/**
 * Connections between members: one port for each member, and one connection to each other one, over
 * which the Raft library's messages and our own travel.
 *
 * <p>Two members prove to each other that they know the shared secret before they say anything
 * else. A call fails as not sent, refused, or unanswered, so that the caller knows whether it may
 * have happened. {@link io.walrus.metadata.raft.transport.PortSecurity} describes how a connection
 * switches to TLS.
 *
 * <p>Raft connections start in plain text and upgrade to TLS. The called node speaks first, so a
 * port cannot detect TLS from the first bytes that it receives, and offers TLS in its challenge
 * instead. Under TLS, the proof of the shared secret uses a different key, so it cannot be relayed
 * from a plain connection. The default mode falls back to plain text after failed handshakes,
 * because a certificate that was issued for the client port may not name the Raft host.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.metadata.raft.transport;
