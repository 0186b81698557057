package io.walrus.node.operation.group;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.Reply;

/**
 * A group and the topic whose entries its workers share.
 *
 * @param name the group's name
 * @param id that of the group's own topic; a group that is created again has another one
 */
record GroupOfTopic(StoredTopic topic, String name, long id) {

    /** Returns the topic's metadata, and fails with {@code NO_TOPIC} if it has been deleted. */
    TopicMetadata topicIn(ClusterMetadata view) {
        return topic.knownIn(view)
                .orElseThrow(() -> new RefusedException(Reply.Err.unknownTopic(topic.name())));
    }

    @Override
    public String toString() {
        return "group " + name + " of " + topic;
    }
}
