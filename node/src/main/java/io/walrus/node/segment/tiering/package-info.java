/**
 * Uploads, offloads, folds and deletes the segments of tiered topics. The metadata records each
 * step.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.segment.tiering;
