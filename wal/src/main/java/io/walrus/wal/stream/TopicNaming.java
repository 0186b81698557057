package io.walrus.wal.stream;

import io.walrus.wal.WalObserver;
import java.util.Map;
import java.util.function.ToLongFunction;

/**
 * Labels and renames the topics of an open log. A node needs this, but it is not part of the API.
 * Thread-safe.
 */
public interface TopicNaming {

    /** An observer that gets this access to its log. */
    interface Observer extends WalObserver {
        /** Called once, before a successful opening returns. */
        void opened(TopicNaming naming);
    }

    /**
     * Sets the function that gives a label to each topic that is created from now on. The label is
     * stored with the topic's creation, so it needs no sync of its own, and no entry of the topic
     * is ever durable without it.
     *
     * @param labels gets the topic's name. It must not block, throw, or call this log.
     */
    void labelWith(ToLongFunction<String> labels);

    /** Returns 0 for a topic that has no label or does not exist. */
    long labelOf(String topic);

    /**
     * Renames topics without moving their entries, and blocks until that is durable. Even after a
     * crash, either all of them have their new names or none has. A topic keeps its cursors, its
     * seal and its label, and until the log is reopened also its retention.
     *
     * <p>The call rewrites the catalog, so it is meant for rare events. No topic may be created
     * with one of the new names while it runs.
     *
     * @param names the new name of each topic
     * @throws io.walrus.wal.WalException {@code FAILED} if the topics may have been renamed; after
     *     any other kind, none was
     */
    void renameAll(Map<String, String> names);
}
