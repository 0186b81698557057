/**
 * Holds the entries of a reply in the form in which they are sent.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.internal.wire;
