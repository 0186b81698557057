package io.walrus.protocol.internal;

import io.walrus.protocol.Command;

/**
 * Announces that a node is about to stop. The receiver replies {@code OK} once none of its shared
 * cursors needs that node to confirm a position. Only nodes may send it.
 *
 * @param boot the run of the node that stops; the announcement does not apply to a later one
 */
public record Quiesce(int node, long boot) implements Command.Internal {}
