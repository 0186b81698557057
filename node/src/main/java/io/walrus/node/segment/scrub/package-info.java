/**
 * Reads a node's segments in the background to find damage while other replicas can still repair
 * it. {@code Scrubber} schedules and paces the passes, and {@code ScrubPass} chooses the next
 * segment.
 *
 * <p>This package is internal.
 */
package io.walrus.node.segment.scrub;
