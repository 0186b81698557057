package io.walrus.node.operation.group;

import io.walrus.report.GroupReport;

/**
 * What the owner of a group has chosen.
 *
 * @param maxDeliveries after so many deliveries without an acknowledgement an entry becomes a dead
 *     letter; 0: never
 * @param deadLetters the topic that gets them
 */
public record GroupSettings(int maxDeliveries, String deadLetters) {

    static GroupSettings of(GroupReport report) {
        return new GroupSettings(report.maxDeliveries(), report.deadLetterTopic());
    }

    /** Whether an entry that was delivered so often is not delivered again. */
    boolean isExhausted(int deliveries) {
        return maxDeliveries > 0 && deliveries >= maxDeliveries;
    }
}
