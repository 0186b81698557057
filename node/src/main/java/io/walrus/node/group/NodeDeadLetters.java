package io.walrus.node.group;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.append.AppendResult;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.AppendRequest;
import io.walrus.node.storage.Payloads;
import io.walrus.node.storage.StoredTopic;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Dead letters in ordinary topics of the cluster. */
final class NodeDeadLetters implements DeadLetters {

    private final Groups.Node node;
    private final MetadataService metadata;
    private final String source;

    NodeDeadLetters(Groups.Node node, MetadataService metadata, String source) {
        this.node = node;
        this.metadata = metadata;
        this.source = source;
    }

    @Override
    public CompletionStage<Void> append(String topic, List<Buffer> letters) {
        if (letters.isEmpty()) {
            return CompletableFuture.completedStage(null);
        }
        return created(topic)
                .thenCompose(
                        there ->
                                Groups.append(
                                        node,
                                        topic,
                                        AppendRequest.of(
                                                letters.stream().map(Payloads::copyOf).toList())))
                .thenAccept(NodeDeadLetters::requireStored);
    }

    private CompletionStage<?> created(String topic) {
        if (find(topic).isPresent()) {
            return CompletableFuture.completedStage(null);
        }
        var registered = new CompletableFuture<Reply>();
        node.register(topic, registered::complete);
        return registered.thenCompose(
                reply -> {
                    if (reply instanceof Reply.Err refused) {
                        throw new RefusedException(refused);
                    }
                    return copyReplicas(find(topic).orElseThrow());
                });
    }

    /** A letter may become the only copy of an entry, so it needs as many replicas. */
    private CompletionStage<?> copyReplicas(StoredTopic topic) {
        int replicas = metadata.view().topic(source).map(TopicMetadata::replicas).orElse(0);
        return replicas == 0
                ? CompletableFuture.completedStage(null)
                : metadata.propose(
                        new MetadataCommand.SetReplicas(topic.name(), topic.id(), replicas));
    }

    private static void requireStored(AppendResult result) {
        if (result instanceof AppendResult.Failed failed) {
            throw new RefusedException(failed.code(), failed.message());
        }
    }

    @Override
    public Optional<StoredTopic> find(String topic) {
        return metadata.view().topic(topic).map(StoredTopic::of);
    }

    @Override
    public EntrySource of(StoredTopic topic) {
        return new CheckedEntries(node.records(topic), metadata, topic);
    }
}
