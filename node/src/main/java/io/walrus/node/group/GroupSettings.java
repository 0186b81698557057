package io.walrus.node.group;

import io.vertx.core.json.JsonObject;

/**
 * What the owner of a group has chosen.
 *
 * @param maxDeliveries after so many deliveries without an acknowledgement an entry becomes a dead
 *     letter; 0: never
 * @param deadLetters the topic that gets them
 */
record GroupSettings(int maxDeliveries, String deadLetters) {

    /** Reads the settings from a reply to GROUP. */
    static GroupSettings of(JsonObject report) {
        return new GroupSettings(
                report.getInteger("max_deliveries"), report.getString("dead_letter_topic"));
    }

    /** Whether an entry that was delivered so often is not delivered again. */
    boolean isExhausted(int deliveries) {
        return maxDeliveries > 0 && deliveries >= maxDeliveries;
    }
}
