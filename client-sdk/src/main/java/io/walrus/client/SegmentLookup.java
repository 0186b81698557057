package io.walrus.client;

import static io.walrus.client.common.ReplyContents.jsonOrEmpty;
import static io.walrus.client.common.ReplyContents.number;

import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.walrus.client.common.Leaders;
import io.walrus.client.common.NodeConnection;
import io.walrus.internal.report.GrowthReport;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.report.ReportJson;
import java.util.Optional;
import java.util.function.Function;

/**
 * Asks the cluster where a topic's appends go, and where they went. On the client's event loop
 * only; failures are {@link WalrusClientException}s.
 */
final class SegmentLookup {

    /**
     * Where the next append goes.
     *
     * @param topicId rises when a topic is deleted and created again; 0 if the server does not say
     * @param segment the open one
     * @param connection to the node that leads it, or to any node
     * @param partitions the number of partitions of the whole topic
     * @param isChecked whether its leaders check the number by which records were routed
     */
    record Found(
            long topicId,
            int segment,
            NodeConnection connection,
            int partitions,
            boolean isChecked) {}

    private final Leaders leaders;
    private final Incarnations incarnations;

    /** Merged segments make STATE long, and show that every node knows LEADER. */
    private boolean hasLongHistory;

    /** What the latest STATE has said. */
    private boolean isChecked;

    SegmentLookup(Leaders leaders, Incarnations incarnations) {

        this.leaders = leaders;
        this.incarnations = incarnations;
    }

    /** Where the next append goes. */
    Future<Found> openSegment(String name) {
        Command.OnTopic question =
                hasLongHistory ? new RecordCommand.Leader(name) : new Command.State(name);
        return leaders.ask(question).transform(answer -> found(question, answer));
    }

    private Future<Found> found(Command.OnTopic question, AsyncResult<Reply> answer) {
        JsonObject state = jsonOrEmpty(answer.result());
        hasLongHistory |= state.containsKey("merged_segments");
        int segment = (int) number(state, "current_segment");
        if (segment > 0) {
            if (question instanceof Command.State) {
                isChecked = ReportJson.read(state, GrowthReport.class).checksPartitions();
            }
            long topicId = number(state, "topic_id");
            int partitions = (int) Math.max(1, number(state, "partitions"));
            return leaders.toLeaderOf(question.topic(), (int) number(state, "leader_node"))
                    .map(
                            connection ->
                                    new Found(topicId, segment, connection, partitions, isChecked));
        }
        if (question instanceof RecordCommand.Leader && answer.result() instanceof Reply.Err) {
            // The topic may have gained partitions, or the cluster may have been replaced.
            hasLongHistory = false;
            return openSegment(question.topic());
        }
        return Future.failedFuture(AppendFailures.of(question, answer));
    }

    /**
     * Where that was stored; empty if it is not in its segment and never will be.
     *
     * @param topicId the newest one known, so that a node that is behind does not search a deleted
     *     topic
     */
    Future<Optional<Place>> find(String name, PendingAppend.Numbers tried, long topicId) {
        var question = new Command.Find(name, tried.segment(), tried.producer(), tried.sequence());
        return sendFor(topicId, question, leaders::ask)
                .transform(answer -> placeIn(question, answer));
    }

    /** Converts a place to the reply of an APPENDK, which has the topic offset. */
    Future<Place> withTopicOffset(String name, Place place, long topicId) {
        var question = new RecordCommand.OffsetOf(name, place.segment(), place.offset());
        return sendFor(topicId, question, leaders::ask)
                .transform(
                        answer ->
                                answer.result() instanceof Reply.Json json
                                        ? Future.succeededFuture(
                                                new Place(
                                                        place.segment(),
                                                        number(jsonOrEmpty(json), "offset")))
                                        : Future.failedFuture(AppendFailures.of(question, answer)));
    }

    /** Sends a request for the topic with that id only, if the server supports that. */
    Future<Reply> sendFor(
            long topicId, Command.OnTopic request, Function<Command, Future<Reply>> send) {
        var ids = new Incarnation(topicId, 0);
        return incarnations.send(
                ids, () -> send.apply(ids.pin(request)), () -> send.apply(request));
    }

    private static Future<Optional<Place>> placeIn(
            Command.Find question, AsyncResult<Reply> answer) {
        if (answer.succeeded() && answer.result() instanceof Reply.Place place) {
            return Future.succeededFuture(Optional.of(new Place(place.segment(), place.offset())));
        }
        return answer.succeeded() && answer.result() instanceof Reply.Empty
                ? Future.succeededFuture(Optional.empty())
                : Future.failedFuture(AppendFailures.of(question, answer));
    }
}
