/**
 * The way of an append from the router to the leader of the topic's open segment.
 *
 * <p>{@link io.walrus.node.operation.append.AppendRouter} is the entry point. Each topic has a
 * queue that keeps the order of its appends, also while its leadership moves from one node to
 * another: an append waits for the next leader and fails only when its deadline has passed.
 *
 * <p>A forwarded append names its segment. The leader refuses it for any other segment, so a
 * delayed append is never stored after its successors.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.operation.append;
