/**
 * Reads the certificate and key files of a node, and decides whom the node trusts.
 *
 * <p>{@link io.walrus.node.security.tls.TlsFiles} checks the files and turns them into {@link
 * io.walrus.node.security.tls.TlsSettings}. It blocks while it reads, so it is called on worker
 * threads, at the start and when a file has changed. It opens no connection.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.security.tls;
