/**
 * Removes what a topic is to keep no more, by whole sealed segments.
 *
 * <p>{@link io.walrus.node.segment.retention.RetentionPlan} decides, and is pure; {@link
 * io.walrus.node.segment.retention.RetentionMonitor} collects what it needs on the node that leads
 * the topic, and has the conclusion agreed to. Each node then deletes its own copies, which is the
 * task of {@link io.walrus.node.segment.RemovedSegments}.
 *
 * <p>When clocks disagree, entries are kept. A node cannot distinguish a faulty clock jump from a
 * correction, such as the one after a suspended machine resumes.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.segment.retention;
