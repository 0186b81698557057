package io.walrus.cli.command;

import static io.walrus.cli.output.EntryWriter.countedInThousands;

import io.vertx.core.Future;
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
import io.walrus.report.Consequences;
import io.walrus.report.Consequences.Counts;
import io.walrus.report.Excess;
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
 * @param report the reply to PREVIEW, or as much of it as a node of an earlier release can provide
 * @param failure why the node gave no preview. The change may succeed all the same
 */
public record Preview(
        String topic, Consequences report, boolean isFromEarlierRelease, Optional<String> failure) {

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
            String why = "the consequences of this change are unknown: " + err.message();
            return new Preview(question.topic(), only(Counts.UNKNOWN), false, Optional.of(why));
        }
        return new Preview(
                question.topic(),
                ServerConnection.report(reply, Consequences.class),
                false,
                Optional.empty());
    }

    /** Such a node only counts what a retention rule removes. */
    private static Preview ofEarlierRelease(ServerConnection connection, PreviewCommand question) {
        String topic = question.topic();
        Counts counts = Counts.NONE;
        for (Command change : question.changes()) {
            if (change instanceof Command.Keep keep) {
                counts = counts.plus(excess(connection, topic, keep.rule(), true));
            } else if (change instanceof Command.KeepAll keep) {
                counts = counts.plus(excess(connection, topic, Optional.of(keep.rule()), false));
            } else if (change instanceof ConfigCommand config
                    && "compact".equals(config.settings().get(ConfigCommand.CLEANUP_POLICY))
                    && !connection.state(topic).isCompacted()) {
                counts = counts.plus(Counts.UNKNOWN);
            }
        }
        return new Preview(topic, only(counts), true, Optional.empty());
    }

    private static Counts excess(
            ServerConnection connection, String topic, Optional<Retention> rule, boolean isOwn) {
        if (rule.equals(Optional.of(Retention.EVERYTHING))) {
            return Counts.NONE;
        }
        if (!(connection.ask(new Command.Excess(topic, rule)) instanceof Reply.Json reply)) {
            return Counts.UNKNOWN;
        }
        Excess excess = ServerConnection.report(reply, Excess.class);
        return isOwn || !excess.hasOwnRule() ? Counts.of(excess, 0) : Counts.NONE;
    }

    private static Consequences only(Counts counts) {
        return new Consequences(true, "", false, List.of(), counts);
    }

    public boolean changes() {
        return report.changes();
    }

    public boolean isComplete() {
        return report.counts().isComplete();
    }

    /** The number of entries that would be removed now. */
    public long entries() {
        return report.counts().entries();
    }

    /** Describes the segments that retention would remove now. */
    public String removed() {
        long segments = report.counts().segments();
        if (segments == 0) {
            return isComplete() ? "nothing" : "an unknown number of entries";
        }
        return "%s%s with %,d entries, %s on each replica"
                .formatted(
                        isComplete() ? "" : "at least ",
                        countedInThousands(segments, "segment"),
                        entries(),
                        ByteSize.text(report.counts().bytes()));
    }

    /** The lines of a dry run. */
    List<String> outcome() {
        long compactable = report.counts().compactableEntries();
        String removal = "would remove " + removed();
        if (compactable == 0 && !startsCompaction()) {
            return List.of(removal);
        }
        String compaction =
                "would compact %,d of the %,d entries of %s now"
                        .formatted(compactable, entries() + report.counts().keptEntries(), topic);
        return entries() == 0 ? List.of(compaction) : List.of(removal, compaction);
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
                report.ended().stream().map(Consequences.Ended::message),
                isComplete() ? Stream.empty() : Stream.of(unknown));
    }

    /** The warnings about anything but the removal that the user has asked for. */
    public Stream<String> sideEffects() {
        return report.ended().stream()
                .filter(one -> !one.guarantee().equals(RETAINED_ENTRIES))
                .map(Consequences.Ended::message);
    }

    private boolean startsCompaction() {
        return report.ended().stream().anyMatch(one -> one.guarantee().equals("key_history"));
    }

    boolean startsCompactingEntries() {
        return startsCompaction() && entries() + report.counts().keptEntries() > 0;
    }

    /** A topic without entries has nothing to lose yet. */
    boolean needsConsent() {
        return entries() > 0
                || !isComplete()
                || (report.counts().keptEntries() > 0 && sideEffects().findAny().isPresent());
    }
}
