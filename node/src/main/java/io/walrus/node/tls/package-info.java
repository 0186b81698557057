/**
 * Reads the certificate and key files of a node.
 *
 * <p>{@link io.walrus.node.tls.TlsFiles} turns them into options for servers and for clients. It
 * blocks while it reads, so it is called on worker threads, at the start and when a file has
 * changed. It opens no connection and keeps no key.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.tls;
