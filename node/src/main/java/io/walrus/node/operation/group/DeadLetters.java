package io.walrus.node.operation.group;

import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.TopicRecord;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** The topics of dead letters, as a group uses them. */
interface DeadLetters {

    /** Appends to a topic, which is created if it does not exist; completes when all are stored. */
    CompletionStage<Void> append(String topic, List<TopicRecord> letters);

    /** Has a topic raised to the number of replicas of the group's topic, if it has fewer. */
    void checkReplicas(String topic);

    /** The topic that has this name now. */
    Optional<StoredTopic> find(String topic);

    /** Reads stored records. */
    EntrySource of(StoredTopic topic);
}
