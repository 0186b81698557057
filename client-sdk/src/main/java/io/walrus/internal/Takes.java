package io.walrus.internal;

import io.walrus.protocol.GroupCommand.Take;

/** Copies of a take that differ in one field. */
public final class Takes {

    private Takes() {}

    public static Take withTopic(Take take, String topic) {
        return copy(take, topic, take.maxBytes(), take.waitMillis());
    }

    public static Take withBytes(Take take, int maxBytes) {
        return copy(take, take.topic(), maxBytes, take.waitMillis());
    }

    /** A time that has run out counts as 0. */
    public static Take withWait(Take take, long waitMillis) {
        return copy(take, take.topic(), take.maxBytes(), (int) Math.max(0, waitMillis));
    }

    private static Take copy(Take take, String topic, int maxBytes, int waitMillis) {
        return new Take(
                topic, take.group(), take.maxEntries(), maxBytes, take.holdMillis(), waitMillis);
    }
}
