package io.walrus.metadata;

/** The rule of cursors: they move to places that exist, and never back by accident. */
final class Cursors {
    /** The most named cursors of one topic: the state is copied whole and must stay small. */
    static final int NAMED_MAX = 1_000;

    private Cursors() {}

    /**
     * Whether an entry can be there, now or later: the end of a sealed segment counts. So does what
     * was removed: who has read it may say so.
     */
    static boolean exists(TopicMetadata topic, CursorPosition cursor) {
        if (topic.isRemoved(cursor.segment())) {
            return true;
        }
        return topic.partFrom(cursor.segment())
                .filter(part -> part.offsetOf(cursor) <= part.count().orElse(Long.MAX_VALUE))
                .isPresent();
    }

    /** The topic with its cursor at that place, or where it was if that is further on. */
    static TopicMetadata moved(TopicMetadata topic, CursorPosition cursor) {
        return cursor.compareTo(topic.cursor()) <= 0 ? topic : topic.withCursor(cursor);
    }
}
