package io.walrus.node.adapter.tcp;

import io.walrus.metadata.Acl.Operation;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.operation.topic.NewTopic;
import io.walrus.node.security.access.AccessGate;
import io.walrus.node.security.access.Need;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Answers PARTS for a user who may either create a topic or add partitions, but not both. It runs
 * only the allowed operation, because a check of whether the topic exists could be outdated.
 */
final class LimitedPartitions {
    private LimitedPartitions() {}

    static boolean appliesTo(AccessGate gate, Command sent) {
        return sent.unpinned() instanceof RecordCommand.Partitions parts
                && !(gate.mayOnTopic(Operation.ALTER, parts.topic())
                        && (isPinned(sent) || gate.mayOnTopic(Operation.CREATE, parts.topic())));
    }

    static CompletionStage<Reply> answer(AccessGate gate, Command sent, DataPlane plane) {
        var parts = (RecordCommand.Partitions) sent.unpinned();
        String topic = parts.topic();
        Optional<String> refusal =
                gate.refusal("add partitions", List.of(Need.onTopic(Operation.ALTER, topic)));
        if (refusal.isEmpty()) {
            return plane.grow(topic, parts.count(), List.of(), gate.chargedUser())
                    .thenApply(done -> Reply.ok());
        }
        Reply forbidden = new Reply.Err(ErrorCode.FORBIDDEN, refusal.get());
        return isPinned(sent)
                ? CompletableFuture.completedStage(forbidden)
                : plane.create(new NewTopic(topic, parts.count(), 0).chargedTo(gate.chargedUser()))
                        .thenCompose(isNew -> plane.partitionCount(topic))
                        .thenApply(count -> count == parts.count() ? Reply.ok() : forbidden);
    }

    /** A request with a topic's id never creates one. */
    private static boolean isPinned(Command sent) {
        return sent instanceof PinnedCommand pinned && pinned.topicId() != 0;
    }
}
