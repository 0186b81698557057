package io.walrus.node.kafka.data;

import io.walrus.node.append.AppendResult;
import io.walrus.node.kafka.api.KafkaServices;
import io.walrus.node.storage.StoredTopic;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Finds the time at which a batch was appended, by reading its first record. Unlike the reply to an
 * append, that also works for a repeated batch and for a leader of any release.
 */
final class AppendTimes {

    private AppendTimes() {}

    /**
     * Completes with this node's time if the record cannot be read. An error would make the
     * producer store the batch again.
     */
    static CompletionStage<Long> of(
            KafkaServices services, StoredTopic topic, AppendResult.Stored stored) {
        var read =
                new RecordCommand.Read(
                        topic.name(), stored.segment().number(), stored.firstOffset(), 1);
        var answered = new CompletableFuture<Reply>();
        services.router()
                .ask(new PinnedCommand(topic.id(), 0, read), false, () -> true, answered::complete);
        return answered.thenApply(
                reply ->
                        reply instanceof Reply.Batch batch && !batch.entries().isEmpty()
                                ? batch.entries().get(0).getLong(0)
                                : services.scheduler().currentTimeMillis());
    }
}
