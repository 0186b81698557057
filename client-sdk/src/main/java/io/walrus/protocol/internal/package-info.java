/**
 * The part of the protocol that programs must not depend on: named fields, and the commands that
 * only nodes send. It forms one unit with {@code io.walrus.protocol}, and each uses the other.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.protocol.internal;
