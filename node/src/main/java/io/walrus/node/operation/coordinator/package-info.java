/**
 * Runs coordinators: state machines whose state is replicated in an internal topic. The leader of
 * that topic's open segment is the coordinator, and its term lasts for that one segment.
 *
 * <p>A term loads the state from the newest sealed segment that has all of it, starts its own
 * segment with a snapshot, and then appends each change. It ends with a rollover or a takeover, and
 * nothing is ever rolled back. A new kind of coordinator implements {@code StateMachine} and {@code
 * Coordinator}, and gets its {@code Terms} from the node's {@code CoordinatorRuntime}.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.operation.coordinator;
