package io.walrus.node.segment.tiering;

import io.vertx.core.json.JsonArray;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.RemoteCopy;
import io.walrus.node.segment.Reason;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Stages;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.HealthCode;
import io.walrus.protocol.Reply;
import io.walrus.text.JsonText;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.stream.IntStream;

/**
 * Asks the other members whether they can read an object, and answers their questions. A directory
 * that is not shared works for the node that wrote to it, but is lost with that node.
 *
 * <p>Any thread may call; nothing blocks.
 *
 * @param peers sends a request to another member
 */
public record WitnessLinks(
        int nodeId,
        MetadataService metadata,
        RemoteStore remote,
        BiFunction<NodeMetadata, Command, CompletionStage<Reply>> peers,
        Scheduler scheduler) {

    private static final long ANSWER_MILLIS_MAX = 4_000;

    /** Reads the object's last byte. */
    public CompletionStage<Reply> answer(Command.HasObject asked) {
        CompletionStage<Boolean> found =
                remote.isHanging()
                        ? CompletableFuture.completedStage(false)
                        : remote.call(
                                RemoteStore.Lane.READS,
                                store -> store.read(asked.key(), asked.bytes() - 1, 1).length == 1);
        Reply refusal =
                Reason.STORE_UNAVAILABLE
                        .refusal("node " + nodeId + " cannot read the object")
                        .reply();
        return scheduler
                .within(ANSWER_MILLIS_MAX, found, TimeoutException::new)
                .handle((isFound, failure) -> failure == null && isFound ? Reply.ok() : refusal);
    }

    /**
     * Returns whether the members that see an object form a majority with this node, which has to
     * read it too. Once they do, this does not wait for the others.
     */
    CompletionStage<Boolean> isSeenByMajority(RemoteCopy copy) {
        List<NodeMetadata> others =
                metadata.view().nodes().values().stream()
                        .filter(node -> node.id() != nodeId)
                        .toList();
        var needed = new AtomicInteger((others.size() + 1) / 2);
        var result = new CompletableFuture<Boolean>();
        long bytes = copy.isManifest() ? copy.tailBytes() : copy.bytes();
        var question = new Command.HasObject(copy.key(), bytes);
        Stages.onComplete(
                Stages.each(
                        others,
                        node ->
                                sees(node, question)
                                        .thenApply(
                                                sees ->
                                                        sees
                                                                && needed.decrementAndGet() == 0
                                                                && result.complete(true))),
                (answers, failure) -> result.complete(needed.get() <= 0));
        return result;
    }

    /** A node of 0.4.0 can only report whether it sees the marker. */
    private CompletionStage<Boolean> sees(NodeMetadata node, Command question) {
        return peers.apply(node, question)
                .thenCompose(
                        reply ->
                                reply instanceof Reply.Err err && err.code() == ErrorCode.NO_COMMAND
                                        ? peers.apply(node, new Command.Health())
                                                .thenApply(WitnessLinks::canUseStore)
                                        : CompletableFuture.completedStage(
                                                reply.equals(Reply.ok())));
    }

    private static boolean canUseStore(Reply health) {
        JsonArray faults =
                health instanceof Reply.Json json
                        ? JsonText.parseObject(json.text()).getJsonArray("faults")
                        : null;
        return faults != null
                && IntStream.range(0, faults.size())
                        .mapToObj(index -> faults.getJsonObject(index).getString("code"))
                        .noneMatch(HealthCode.OBJECT_STORE_UNUSABLE.label()::equals);
    }
}
