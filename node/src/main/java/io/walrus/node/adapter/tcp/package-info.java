/**
 * Connections of clients and other nodes: parses requests, passes them to the data plane, and
 * writes the replies.
 *
 * <p>{@link io.walrus.node.adapter.tcp.ProtocolVerticle} is the entry point; there is one instance
 * for each event loop, all on one port. A session belongs to the event loop of its connection.
 * Replies leave in the order of the requests, and all that are ready share one socket write.
 * Nothing here blocks or decides where a topic is stored.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.adapter.tcp;
