package io.walrus.node.adapter.console;

import static io.walrus.node.observe.ClientTopics.nameOf;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.client.Place;
import io.walrus.client.TopicGroup;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.task.ConcurrencyLimit;
import io.walrus.node.task.Failures;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Partitioner;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.PreviewCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import io.walrus.report.Consequences.Counts;
import io.walrus.report.GroupReport;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;

/**
 * Previews or performs one action, with the same client calls as the command line.
 *
 * <p>A preview returns the request that confirms it, in which partitions and places are resolved.
 * The node therefore keeps no state in between, and a move to the end does not skip entries that
 * arrive while the user reads the preview.
 */
final class ActionRequest {

    /** The steps of a move must fit in the body of its confirmation. */
    private static final int MOVED_PARTITIONS_MAX = 1_000;

    private static final int PREVIEWS_IN_FLIGHT_MAX = 16;

    /** The planned move in one partition. */
    private record Step(int partition, GroupReport group, Place to, Counts counts) {
        JsonObject toJson() {
            return JsonObject.of(
                    "partition",
                    partition,
                    "groupId",
                    group.groupId(),
                    "segment",
                    to.segment(),
                    "offset",
                    to.offset());
        }
    }

    private final WalrusClient client;
    private final List<TopicMetadata> partitions;
    private final TopicMetadata topic;
    private final ActionBody body;

    ActionRequest(WalrusClient client, List<TopicMetadata> partitions, ActionBody body) {
        this.client = client;
        this.partitions = partitions;
        this.topic = partitions.get(0);
        this.body = body;
    }

    Future<JsonObject> preview(Action action) {
        return switch (action) {
            case APPEND -> Future.succeededFuture(previewAppend());
            case MOVE -> previewMove();
            case REDRIVE -> client.group(topic.name(), group()).report().map(this::describeRedrive);
        };
    }

    Future<JsonObject> perform(Action action) {
        if (body.number("topicId") != topic.id()) {
            throw createdAgain("topic");
        }
        Future<String> done =
                switch (action) {
                    case APPEND -> append();
                    case MOVE -> move();
                    case REDRIVE -> redrive();
                };
        return done.map(message -> JsonObject.of("message", message));
    }

    private JsonObject previewAppend() {
        TopicRecord record = record();
        Buffer key = record.key();
        TopicMetadata usual =
                partitions.get(key == null ? 0 : Partitioner.ofKey(key, partitions.size()));
        TopicMetadata partition = body.has("partition") ? partitionIn(body) : usual;
        var sentences = new ArrayList<String>();
        sentences.add(
                "One record with %s and a value of %s will be appended to %s."
                        .formatted(
                                key == null ? "no key" : "a key",
                                counted(record.payload().length(), "byte", "bytes"),
                                nameOf(partition)));
        sentences.add(
                "Readers and workers will receive it like any other record. This cannot be undone.");
        if (key != null && partition.id() != usual.id()) {
            sentences.add(
                    "This key normally belongs to %s, so its records may be read out of order."
                            .formatted(nameOf(usual)));
        }
        if (TopicSettings.isCompactionEnabled(topic.settings())) {
            sentences.add(
                    key == null
                            ? "The topic is compacted, and compaction never removes a record without a key."
                            : "The topic is compacted, so this record will replace the key's current value.");
        }
        return previewOf(sentences, body.json().copy().put("partition", partition.partition()));
    }

    private Future<String> append() {
        String partition = nameOf(partitionIn(body));
        String appended = "Appended the record to " + nameOf(partitionIn(body));
        // The record is stored even if its offset cannot be looked up.
        return client.appendRecord(partition, record())
                .compose(
                        stored ->
                                client.topicOffset(stored)
                                        .map(offset -> appended + " at offset " + offset + ".")
                                        .otherwise(appended + "."));
    }

    private TopicRecord record() {
        return TopicRecord.of(body.has("key") ? body.text("key") : null, body.text("value"));
    }

    private Future<JsonObject> previewMove() {
        List<TopicMetadata> moved = body.has("partition") ? List.of(partitionIn(body)) : partitions;
        if (moved.size() > MOVED_PARTITIONS_MAX) {
            throw new RequestRefused(
                    400,
                    "the console moves a group in at most %d partitions, but this topic has %d; select one, or use 'walrus group move'"
                            .formatted(MOVED_PARTITIONS_MAX, moved.size()));
        }
        if (moved.size() > 1 && body.text("to").equals("offset")) {
            throw new RequestRefused(
                    400,
                    "an offset is a position within one partition, but this topic has %d; select one"
                            .formatted(moved.size()));
        }
        return each(moved, PREVIEWS_IN_FLIGHT_MAX, one -> target(one).compose(to -> plan(one, to)))
                .map(this::describeMove);
    }

    private Future<Place> target(TopicMetadata partition) {
        String name = nameOf(partition);
        return switch (body.text("to")) {
            case "beginning" -> Future.succeededFuture(Place.FIRST);
            case "end" -> client.stableEnd(name);
            case "offset" -> client.locate(name, body.number("offset"));
            case "time" -> client.placeAt(name, Instant.ofEpochMilli(body.number("time")));
            default -> throw body.expected("to", "beginning, end, offset or time");
        };
    }

    private Future<Step> plan(TopicMetadata partition, Place to) {
        String name = nameOf(partition);
        Future<GroupReport> report = client.group(name, group()).report();
        return report.compose(
                        found ->
                                client.preview(
                                        new GroupCommand.Move(
                                                name, group(), to.segment(), to.offset())))
                .map(
                        preview ->
                                new Step(
                                        partition.partition(),
                                        report.result(),
                                        to,
                                        preview.counts()));
    }

    private JsonObject describeMove(List<Step> steps) {
        GroupReport now = GroupReport.total(topic.name(), steps.stream().map(Step::group).toList());
        Counts counts = steps.stream().map(Step::counts).reduce(Counts.NONE, Counts::plus);
        var sentences = new ArrayList<String>();
        sentences.add(
                "Group %s now has %s to finish in %s."
                        .formatted(
                                group(),
                                entries(now.waiting() + now.taken() + now.overdue()),
                                scope(steps.size(), partitions.get(steps.get(0).partition()))));
        sentences.add(
                counts.entries() == 0
                        ? "No entries will be skipped."
                        : "Up to %s will be skipped and count as done without being processed."
                                .formatted(entries(counts.entries())));
        sentences.add(
                counts.keptEntries() == 0
                        ? "Only entries that arrive after this preview will be delivered, including any that workers finish before you confirm."
                        : "%s will be delivered, including any that workers have already finished."
                                .formatted(entries(counts.keptEntries())));
        sentences.add("The group's progress will be discarded. This cannot be undone.");
        return previewOf(
                sentences,
                JsonObject.of(
                        "group",
                        group(),
                        "steps",
                        new JsonArray(steps.stream().map(Step::toJson).toList())));
    }

    private PinnedCommand moveCommand(ActionBody step) {
        TopicMetadata partition = partitionIn(step);
        int segment = (int) step.number("segment", Integer.MAX_VALUE);
        return new PinnedCommand(
                partition.id(),
                step.number("groupId"),
                new GroupCommand.Move(nameOf(partition), group(), segment, step.number("offset")));
    }

    /** Checks all steps first, and stops at the first partition that refuses its move. */
    private Future<String> move() {
        List<ActionBody> steps = body.objects("steps");
        List<PinnedCommand> moves = steps.stream().map(this::moveCommand).toList();
        return each(moves, PREVIEWS_IN_FLIGHT_MAX, this::check)
                .compose(checked -> each(moves, 1, one -> send(one, moves)))
                .map(
                        "Moved group %s in %s."
                                .formatted(
                                        group(), scope(steps.size(), partitionIn(steps.get(0)))));
    }

    private static <T, R> Future<List<R>> each(
            List<T> items, int inFlightMax, Function<T, Future<R>> step) {
        return Future.fromCompletionStage(
                new ConcurrencyLimit(inFlightMax)
                        .each(items, one -> step.apply(one).toCompletionStage()));
    }

    /** GROUP checks the group's id, and PREVIEW checks the rights and any sealed place. */
    private Future<Place> check(PinnedCommand move) {
        var state = new GroupCommand.State(move.topic(), group());
        return ask(new PinnedCommand(move.topicId(), move.groupId(), state))
                .compose(same -> ask(new PreviewCommand(move.topic(), List.of(move.request()))))
                .compose(allowed -> client.end(move.topic()))
                .map(end -> requireWithin((GroupCommand.Move) move.request(), end));
    }

    private static Place requireWithin(GroupCommand.Move move, Place end) {
        if (move.segment() == end.segment() && move.offset() > end.offset()) {
            throw new RequestRefused(
                    400,
                    "nothing was moved, because %s ends at %s, got offset %d; preview the move again"
                            .formatted(move.topic(), end, move.offset()));
        }
        return end;
    }

    private Future<Reply> ask(Command.OnTopic question) {
        return sendOrRefuse(question, "nothing was moved, because of " + question.topic());
    }

    private Future<Reply> send(PinnedCommand move, List<PinnedCommand> all) {
        return sendOrRefuse(
                move,
                "the move stopped at %s, after %d of %d partitions"
                        .formatted(move.topic(), all.indexOf(move), all.size()));
    }

    private Future<Reply> sendOrRefuse(Command command, String ifRefused) {
        return client.send(command)
                .map(
                        reply -> {
                            if (reply instanceof Reply.Err err) {
                                throw refusal(err.code(), ifRefused + ": " + err.message());
                            }
                            return reply;
                        });
    }

    private JsonObject describeRedrive(GroupReport group) {
        if (group.deadLetters() == 0) {
            throw new RequestRefused(409, "group " + group() + " has no dead letters to redrive");
        }
        return previewOf(
                List.of(
                        "%s of %s will be redelivered to group %s, along with any that are added before the redrive ends."
                                .formatted(letters(group.deadLetters()), topic.name(), group()),
                        "Those that retention has removed from the dead-letter topic cannot be redelivered.",
                        "Delivery counts will be reset. An entry that keeps failing will become a dead letter again."),
                JsonObject.of("group", group(), "groupId", group.groupId()));
    }

    private Future<String> redrive() {
        long groupId = body.number("groupId");
        TopicGroup group = client.group(topic.name(), group());
        return group.report()
                .compose(
                        now ->
                                now.groupId() == groupId
                                        ? group.redrive()
                                        : Future.failedFuture(createdAgain("group")))
                .map(
                        count ->
                                "Returned %s of %s to group %s."
                                        .formatted(letters(count), topic.name(), group()));
    }

    /** Turns a client's failure or a rejected argument into an HTTP status. */
    static Throwable explain(Throwable failure) {
        Throwable cause = Failures.causeOf(failure);
        if (cause instanceof WalrusClientException known) {
            String message = known.protocolMessage();
            return known.errorCode()
                    .map(code -> refusal(code, message))
                    .orElseGet(
                            () -> new RequestRefused(known.mayHaveHappened() ? 504 : 503, message));
        }
        return cause instanceof IllegalArgumentException
                ? new RequestRefused(400, String.valueOf(cause.getMessage()))
                : cause;
    }

    private static RequestRefused refusal(ErrorCode code, String message) {
        if (code.mayHaveHappened()) {
            return new RequestRefused(
                    504,
                    message + "; the action may have taken effect, so check before you repeat it");
        }
        return new RequestRefused(
                switch (code) {
                    case BAD_REQUEST, TOO_LARGE, AT_LIMIT -> 400;
                    default -> Browse.statusOf(code);
                },
                message);
    }

    private static RequestRefused createdAgain(String what) {
        return new RequestRefused(
                409, "the " + what + " was deleted and created again; preview the action again");
    }

    private JsonObject previewOf(List<String> sentences, JsonObject request) {
        return JsonObject.of(
                "consequences",
                new JsonArray(sentences),
                "request",
                request.put("topic", topic.name()).put("topicId", topic.id()));
    }

    private String group() {
        return body.text("group");
    }

    private TopicMetadata partitionIn(ActionBody fields) {
        return partitions.get((int) fields.number("partition", partitions.size() - 1));
    }

    private String scope(int count, TopicMetadata first) {
        return count == 1 ? nameOf(first) : count + " partitions of " + topic.name();
    }

    private static String entries(long count) {
        return counted(count, "entry", "entries");
    }

    private static String letters(long count) {
        return counted(count, "dead letter", "dead letters");
    }

    private static String counted(long count, String one, String many) {
        return String.format(Locale.ROOT, "%,d %s", count, count == 1 ? one : many);
    }
}
