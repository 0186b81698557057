package io.walrus.node.group;

import io.walrus.node.storage.StoredTopic;

/**
 * A group and the topic whose entries its workers share.
 *
 * @param name the group's name
 * @param id that of the group's own topic; a group that is created again has another one
 */
record GroupOfTopic(StoredTopic topic, String name, long id) {

    @Override
    public String toString() {
        return "group " + name + " of " + topic;
    }
}
