/**
 * The metadata commands that were added after version 0.6.0. It forms one unit with {@code
 * io.walrus.metadata}, which has their rules, and each uses the other.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.metadata.internal;
