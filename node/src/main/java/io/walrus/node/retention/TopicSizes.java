package io.walrus.node.retention;

import io.vertx.core.json.JsonObject;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.SegmentStore;
import io.walrus.protocol.Command;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * Finds the sizes of a topic's segments. A size that was not recorded with the seal is measured on
 * a whole replica, here or on another node. Any thread; nothing blocks.
 */
public final class TopicSizes {

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final PeerLinks peers;

    public TopicSizes(
            LeaseHolder self, MetadataService metadata, SegmentStore store, PeerLinks peers) {
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.peers = peers;
    }

    /** By segment; those of nodes that do not answer are missing. */
    CompletionStage<Map<Integer, SegmentSize>> of(TopicMetadata topic) {
        var known = new HashMap<Integer, SegmentSize>();
        var unrecorded = new ArrayList<SegmentMetadata>();
        for (SegmentMetadata segment : topic.segments()) {
            segment.size()
                    .ifPresentOrElse(
                            size -> known.put(segment.number(), size),
                            () -> unrecorded.add(segment));
        }
        return store.sizes(topic, unrecorded)
                .thenCompose(
                        here -> {
                            known.putAll(here);
                            return withOthers(topic, known);
                        });
    }

    private CompletionStage<Map<Integer, SegmentSize>> withOthers(
            TopicMetadata topic, Map<Integer, SegmentSize> here) {
        List<CompletableFuture<Map<Integer, SegmentSize>>> answers =
                holdersOfMissing(topic, here.keySet()).stream()
                        .flatMap(id -> metadata.view().node(id).stream())
                        .map(node -> ask(node, topic).toCompletableFuture())
                        .toList();
        return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
                .thenApply(
                        all -> {
                            var sizes = new HashMap<Integer, SegmentSize>();
                            answers.forEach(answer -> sizes.putAll(answer.join()));
                            sizes.putAll(here);
                            return sizes;
                        });
    }

    /** All that have one of them: the first may be away. */
    private Set<Integer> holdersOfMissing(TopicMetadata topic, Set<Integer> here) {
        ClusterMetadata view = metadata.view();
        var nodes = new TreeSet<Integer>();
        for (SegmentMetadata segment : topic.segments()) {
            if (!here.contains(segment.number()) && segment.count().orElse(0) > 0) {
                nodes.addAll(segment.holders(view));
            }
        }
        nodes.remove(self.nodeId());
        return nodes;
    }

    private CompletionStage<Map<Integer, SegmentSize>> ask(NodeMetadata node, TopicMetadata topic) {
        return peers.askBriefly(
                        node, new PinnedCommand(topic.id(), 0, new Command.Sizes(topic.name())))
                .map(reply -> reply instanceof Reply.Json json ? parse(json, topic) : noSizes())
                .otherwise(noAnswer -> noSizes())
                .toCompletionStage();
    }

    private static Map<Integer, SegmentSize> noSizes() {
        return Map.of();
    }

    /** A node of an earlier release also reports its partial copies, which are left out. */
    private static Map<Integer, SegmentSize> parse(Reply.Json json, TopicMetadata topic) {
        var told = new JsonObject(json.text());
        var sizes = new HashMap<Integer, SegmentSize>();
        for (String number : told.fieldNames()) {
            JsonObject size = told.getJsonObject(number);
            sizes.put(
                    Integer.parseInt(number),
                    new SegmentSize(
                            size.getLong("entries"),
                            size.getLong("bytes"),
                            size.getLong("oldestMillis"),
                            size.getLong("newestMillis")));
        }
        Map<Integer, Long> counts = topic.sealedCounts();
        sizes.entrySet()
                .removeIf(
                        size ->
                                size.getValue().entries()
                                        != counts.getOrDefault(size.getKey(), -1L));
        return sizes;
    }

    /** Answers another node: what is here. */
    public void answer(TopicMetadata topic, Consumer<Reply> answer) {
        store.sizes(topic, topic.segments())
                .whenComplete(
                        (sizes, failure) ->
                                answer.accept(
                                        failure == null ? write(sizes) : Refusals.of(failure)));
    }

    private static Reply write(Map<Integer, SegmentSize> sizes) {
        var json = new JsonObject();
        sizes.forEach(
                (number, size) ->
                        json.put(
                                number.toString(),
                                new JsonObject()
                                        .put("entries", size.entries())
                                        .put("bytes", size.bytes())
                                        .put("oldestMillis", size.oldestMillis())
                                        .put("newestMillis", size.newestMillis())));
        return new Reply.Json(json.encode());
    }
}
