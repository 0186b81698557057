package io.walrus.node.operation.group;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.topic.StateReplicas;
import io.walrus.node.routing.AppendResult;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.Payloads;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.task.Shares;
import io.walrus.node.task.Stages;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.TopicRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Dead letters in ordinary topics of the cluster. */
final class NodeDeadLetters implements DeadLetters {

    /** An append of records is never split, so it must fit into one request to another node. */
    private static final int RECORD_BYTES_MAX = 512 << 10;

    private final Groups.Node node;
    private final MetadataService metadata;
    private final StateReplicas replicas;
    private final String source;

    /** The topic of the group's state, whose creator is charged for the topic of its letters. */
    private final String own;

    NodeDeadLetters(
            Groups.Node node,
            MetadataService metadata,
            StateReplicas replicas,
            String source,
            String own) {
        this.own = own;
        this.node = node;
        this.metadata = metadata;
        this.replicas = replicas;
        this.source = source;
    }

    @Override
    public CompletionStage<Void> append(String topic, List<TopicRecord> letters) {
        if (letters.isEmpty()) {
            return CompletableFuture.completedStage(null);
        }
        Function<AppendRequest, CompletionStage<Void>> store =
                request -> node.append(topic, request).thenAccept(NodeDeadLetters::requireStored);
        return created(topic)
                .thenCompose(there -> Stages.each(requests(letters), store))
                .thenAccept(stored -> {});
    }

    /** The letters of plain entries stay plain, because earlier releases cannot store records. */
    private static List<AppendRequest> requests(List<TopicRecord> letters) {
        if (letters.stream().allMatch(TopicRecord::isPlain)) {
            return List.of(
                    AppendRequest.of(
                            letters.stream()
                                    .map(letter -> Payloads.copyOf(letter.payload()))
                                    .toList()));
        }
        var requests = new ArrayList<AppendRequest>();
        var batch = new ArrayList<ByteBuffer>();
        long bytes = 0;
        for (TopicRecord letter : letters) {
            Buffer encoded = RecordFormat.encode(letter);
            if (bytes + encoded.length() > RECORD_BYTES_MAX && !batch.isEmpty()) {
                requests.add(AppendRequest.ofRecords(batch, ProducerSequence.NONE, 0));
                batch = new ArrayList<>();
                bytes = 0;
            }
            batch.add(Payloads.copyOf(encoded));
            bytes += encoded.length();
        }
        requests.add(AppendRequest.ofRecords(batch, ProducerSequence.NONE, 0));
        return requests;
    }

    private CompletionStage<?> created(String topic) {
        if (find(topic).isPresent()) {
            return CompletableFuture.completedStage(null);
        }
        String user = metadata.view().topic(own).map(TopicMetadata::creator).orElse(Shares.EXEMPT);
        return node.register(topic, user)
                .thenCompose(
                        created ->
                                replicas.initDeadLetters(
                                        metadata.view().topic(topic).orElseThrow(), source));
    }

    @Override
    public void checkReplicas(String topic) {
        replicas.checkDeadLetters(topic, source);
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
