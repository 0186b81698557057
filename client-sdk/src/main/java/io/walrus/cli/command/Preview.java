package io.walrus.cli.command;

import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicStates;
import io.walrus.client.WalrusClientException;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.PreviewCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Retention;
import io.walrus.text.ByteSize;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * What a node expects of a change to one topic.
 *
 * @param json the reply to PREVIEW, or as much of it as a node of an earlier release can provide
 */
public record Preview(String topic, JsonObject json) {

    /** It repeats what the user has asked for, so it matters only if entries are removed now. */
    private static final String RETAINED_ENTRIES = "retained_entries";

    /** The change itself would get these too, since it needs the same right. */
    private static final Set<ErrorCode> FINAL_ERRORS =
            Set.of(
                    ErrorCode.BAD_REQUEST,
                    ErrorCode.BAD_TOPIC,
                    ErrorCode.NO_TOPIC,
                    ErrorCode.UNAUTHORIZED,
                    ErrorCode.FORBIDDEN);

    public static Preview of(ServerConnection connection, Command.OnTopic change) {
        return of(connection, change.topic(), List.of(change));
    }

    public static Preview of(ServerConnection connection, String topic, List<Command> changes) {
        var question = new PreviewCommand(topic, changes);
        return in(connection, question, ServerConnection.await(ask(connection, question)));
    }

    /** Previews a change of the cluster's defaults for every topic that still exists. */
    public static List<Preview> ofAllTopics(ServerConnection connection, Command change) {
        return ofEach(connection, TopicStates.names(connection), name -> change);
    }

    /** Previews a change for each name, unless its topic or its group does not exist. */
    public static List<Preview> ofEach(
            ServerConnection connection, List<String> names, Function<String, Command> change) {
        var previews = new ArrayList<Preview>();
        // After one failure, every further question might wait for its timeout.
        var failure = new AtomicReference<Reply>();
        TopicStates.pipelined(
                names.stream()
                        .map(name -> new PreviewCommand(name, List.of(change.apply(name))))
                        .toList(),
                question ->
                        failure.get() == null
                                ? ask(connection, question)
                                : Future.succeededFuture(failure.get()),
                (question, reply) -> {
                    if (!isRefused(reply, ErrorCode.NO_TOPIC)
                            && !isRefused(reply, ErrorCode.NO_GROUP)) {
                        Preview preview = in(connection, question, reply);
                        previews.add(preview);
                        preview.failure().ifPresent(why -> failure.set(reply));
                    }
                });
        return previews;
    }

    /** Whether the node is recent enough to protect the keys of a compacted topic. */
    public static boolean isSupported(ServerConnection connection, String topic) {
        return !isRefused(
                connection.ask(
                        new PreviewCommand(topic, List.of(new RecordCommand.Partitions(topic, 1)))),
                ErrorCode.NO_COMMAND);
    }

    private static Future<Reply> ask(ServerConnection connection, PreviewCommand question) {
        return connection.client().send(question).recover(Preview::unlessTimedOut);
    }

    private static Future<Reply> unlessTimedOut(Throwable failure) {
        return failure instanceof WalrusClientException failed
                        && failed.kind() == WalrusClientException.Kind.TIMED_OUT
                ? Future.succeededFuture(
                        new Reply.Err(ErrorCode.BUSY, "the node did not answer in time"))
                : Future.failedFuture(failure);
    }

    private static boolean isRefused(Reply reply, ErrorCode code) {
        return reply instanceof Reply.Err err && err.code() == code;
    }

    private static Preview in(ServerConnection connection, PreviewCommand question, Reply reply) {
        if (isRefused(reply, ErrorCode.NO_COMMAND)) {
            return ofEarlierRelease(connection, question);
        }
        if (reply instanceof Reply.Err err) {
            if (FINAL_ERRORS.contains(err.code())) {
                throw ServerConnection.refused(err);
            }
            return new Preview(
                    question.topic(), JsonObject.of("complete", false, "failure", err.message()));
        }
        return new Preview(question.topic(), ServerConnection.json((Reply.Json) reply));
    }

    /** Such a node only counts what a retention rule removes. */
    private static Preview ofEarlierRelease(ServerConnection connection, PreviewCommand question) {
        String topic = question.topic();
        var json = JsonObject.of("earlier_release", true);
        for (Command change : question.changes()) {
            if (change instanceof Command.Keep keep) {
                json.mergeIn(excess(connection, topic, keep.rule()));
            } else if (change instanceof Command.KeepAll keep) {
                JsonObject excess = excess(connection, topic, Optional.of(keep.rule()));
                json.mergeIn(excess.getBoolean("has_own_rule", false) ? JsonObject.of() : excess);
            } else if (change instanceof ConfigCommand config
                    && "compact".equals(config.settings().get(ConfigCommand.CLEANUP_POLICY))
                    && !isCompacted(connection.state(topic))) {
                json.put("complete", false);
            }
        }
        return new Preview(topic, json);
    }

    private static JsonObject excess(
            ServerConnection connection, String topic, Optional<Retention> rule) {
        if (rule.equals(Optional.of(Retention.EVERYTHING))) {
            return JsonObject.of();
        }
        return connection.ask(new Command.Excess(topic, rule)) instanceof Reply.Json excess
                ? ServerConnection.json(excess)
                : JsonObject.of("complete", false);
    }

    /** Returns whether a reply to STATE describes a compacted topic. */
    public static boolean isCompacted(JsonObject state) {
        return state.getString("compaction", "off").equals("on");
    }

    public boolean isFromEarlierRelease() {
        return json.containsKey("earlier_release");
    }

    public boolean changes() {
        return json.getBoolean("changes", true);
    }

    public boolean isComplete() {
        return json.getBoolean("complete", true);
    }

    /** The number of entries that would be removed now. */
    public long entries() {
        return json.getLong("entries", 0L);
    }

    /** Describes the segments that retention would remove now. */
    public String removed() {
        long segments = json.getLong("segments", 0L);
        if (segments == 0) {
            return isComplete() ? "nothing" : "an unknown number of entries";
        }
        return "%s%,d %s with %,d entries, %s on each replica"
                .formatted(
                        isComplete() ? "" : "at least ",
                        segments,
                        segments == 1 ? "segment" : "segments",
                        entries(),
                        ByteSize.text(json.getLong("bytes", 0L)));
    }

    /** The lines of a dry run. */
    List<String> outcome() {
        long compactable = json.getLong("compactable_entries", 0L);
        String removal = "would remove " + removed();
        if (compactable == 0 && ended().noneMatch(one -> is(one, "key_history"))) {
            return List.of(removal);
        }
        String compaction =
                "would compact %,d of the %,d entries of %s now"
                        .formatted(
                                compactable, entries() + json.getLong("kept_entries", 0L), topic);
        return entries() == 0 ? List.of(compaction) : List.of(removal, compaction);
    }

    /** Says why the node gave no preview. The change may succeed all the same. */
    Optional<String> failure() {
        return Optional.ofNullable(json.getString("failure"))
                .map(why -> "the consequences of this change are unknown: " + why);
    }

    Stream<String> warnings() {
        if (failure().isPresent()) {
            return failure().stream();
        }
        String unknown =
                "%s, so it is unknown how many entries this removes from %s"
                        .formatted(
                                isFromEarlierRelease()
                                        ? "the node runs an earlier release"
                                        : "the node could not count every partition",
                                topic);
        return Stream.concat(
                ended().map(one -> one.getString("message")),
                isComplete() ? Stream.empty() : Stream.of(unknown));
    }

    /** The warnings about anything but the removal that the user has asked for. */
    public Stream<String> sideEffects() {
        return ended().filter(one -> !is(one, RETAINED_ENTRIES))
                .map(one -> one.getString("message"));
    }

    /** A topic without entries has nothing to lose yet. */
    boolean needsConsent() {
        return entries() > 0
                || !isComplete()
                || (json.getLong("kept_entries", 0L) > 0 && sideEffects().findAny().isPresent());
    }

    private Stream<JsonObject> ended() {
        return json.getJsonArray("ended", JsonArray.of()).stream().map(JsonObject.class::cast);
    }

    private static boolean is(JsonObject ended, String guarantee) {
        return guarantee.equals(ended.getString("guarantee"));
    }
}
