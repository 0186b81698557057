package io.walrus.node.operation.append;

import io.walrus.node.storage.format.StoredSegment;

/** Where the appends of a topic go at this moment. */
sealed interface Route {

    /** The number of the topic's last segment; 0 if there is no topic. */
    int segmentNumber();

    /** The id of the topic that has the name; 0 if there is none. */
    long topicId();

    /** The route of a topic that exists. */
    sealed interface ToSegment extends Route {
        /** The topic's last segment. */
        StoredSegment segment();

        @Override
        default int segmentNumber() {
            return segment().number();
        }

        @Override
        default long topicId() {
            return segment().topic().id();
        }
    }

    /** This node leads the open segment and has its writer open. */
    record Local(StoredSegment segment, long epoch) implements ToSegment {}

    /** Another node leads it. */
    record Remote(StoredSegment segment, int node) implements ToSegment {}

    /** This node leads it, but has no writer for it yet. */
    record Opening(StoredSegment segment) implements ToSegment {}

    /** It is being sealed; appends wait for the next segment. */
    record Sealing(StoredSegment segment) implements ToSegment {}

    /** The topic does not exist in this view. */
    record NoTopic() implements Route {
        @Override
        public int segmentNumber() {
            return 0;
        }

        @Override
        public long topicId() {
            return 0;
        }
    }
}
