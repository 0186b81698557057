package io.walrus.node.group;

import io.vertx.core.buffer.Buffer;

/**
 * An entry and its packed place.
 *
 * @param key as {@link EntryKey} has it, of new entries in a group that is in order by key; else
 *     {@link KeyQueues#NO_KEY}
 */
record PlacedEntry(long place, Buffer payload, int key) {

    PlacedEntry(long place, Buffer payload) {
        this(place, payload, KeyQueues.NO_KEY);
    }
}
