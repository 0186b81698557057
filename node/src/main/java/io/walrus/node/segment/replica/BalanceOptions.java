package io.walrus.node.segment.replica;

/**
 * How a node takes part in the placement and rebalancing of segments.
 *
 * @param zone the node's zone; empty if it has none
 * @param bytesPerSecond how fast segments may move to this node; 0 turns its rebalancing off
 * @param isRequested whether the operator has changed the rate
 * @param slackBytes a difference between two nodes that is too small to be worth a move
 */
public record BalanceOptions(
        String zone, long bytesPerSecond, boolean isRequested, long slackBytes) {
    /** No zone and no rebalancing. */
    public static final BalanceOptions OFF = new BalanceOptions("", 0, false);

    public BalanceOptions(String zone, long bytesPerSecond, boolean isRequested) {
        this(zone, bytesPerSecond, isRequested, 4 << 20);
    }

    /** Whether the operator has asked for something that needs feature level 8. */
    public boolean needsOperations() {
        return !zone.isEmpty() || (isRequested && bytesPerSecond > 0);
    }
}
