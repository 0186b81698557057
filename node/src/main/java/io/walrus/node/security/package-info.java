/**
 * Keeps a running node's certificates and tokens up to date with their files.
 *
 * <p>{@link io.walrus.node.security.SecurityFiles} is the entry point. It reads the files on a
 * worker thread, and any thread may ask for the settings in force. The packages {@code tls} and
 * {@code access} parse and apply those settings.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.security;
