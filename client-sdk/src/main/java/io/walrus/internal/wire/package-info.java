/**
 * Holds the entries of a reply in the form in which they are sent, and the tokens of errors. The
 * protocol and the node share it, so like the protocol it depends only on the buffers of Vert.x.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.internal.wire;
