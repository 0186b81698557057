/**
 * Groups: workers that share the entries of a topic, and acknowledge, give back or keep what they
 * take.
 *
 * <p>{@code GroupState} is what a group knows, without I/O, clock or threads. The leader of the
 * group's own topic is its coordinator: it changes the state, and answers once the change is stored
 * in that topic.
 *
 * <p>A group keeps the sealed segment from which it loaded its state. The open segment starts with
 * the same state, but only a sealed segment is on disk under every fsync policy.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.operation.group;
