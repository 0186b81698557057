/**
 * Appends, and what a segment remembers of their producers: sequence numbers, which reveal a
 * resend, and transactions.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.storage.producer;
