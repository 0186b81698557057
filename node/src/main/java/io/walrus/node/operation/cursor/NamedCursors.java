package io.walrus.node.operation.cursor;

import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.Delegation;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.OperationsCommand;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.RefusalCode;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.upgrade.Upgrades;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Named cursors: positions that the cluster keeps for readers. Any node reads and moves them. They
 * are part of the metadata, but a coordinator stores the commits of a busy one ({@link
 * Delegation}). Any other change first ends that delegation. Any thread; nothing blocks.
 */
public final class NamedCursors {

    /** Each further attempt means that a delegation began or ended at the same moment. */
    private static final int ATTEMPTS_MAX = 5;

    private final MetadataService metadata;
    private final CursorBounds bounds;
    private final Delegations delegations;

    public NamedCursors(MetadataService metadata, CursorBounds bounds, Delegations delegations) {
        this.metadata = metadata;
        this.bounds = bounds;
        this.delegations = delegations;
    }

    public Future<Reply> position(TopicMetadata topic, Command.Cursor cursor) {
        return latest(topic)
                .compose(
                        now ->
                                find(Delegation.Cursor.of(now, cursor.name()))
                                        .map(at -> at.orElse(now.beginning())))
                .map(at -> new Reply.Place(at.segment(), at.offset()));
    }

    public Future<Reply> all(TopicMetadata topic) {
        return latest(topic).compose(this::positions).map(NamedCursors::toJson);
    }

    private static Reply toJson(Map<String, CursorPosition> cursors) {
        var json = new JsonObject();
        cursors.forEach(
                (name, at) ->
                        json.put(
                                name,
                                JsonObject.of("segment", at.segment(), "offset", at.offset())));
        return new Reply.Json(json.encode());
    }

    /** Returns the topic after everything that was committed anywhere before. */
    private Future<TopicMetadata> latest(TopicMetadata topic) {
        return Future.fromCompletionStage(Refusals.caughtUp(metadata))
                .map(current -> metadata.view().topic(topic.name()))
                .compose(
                        known ->
                                known.isPresent()
                                        ? Future.succeededFuture(known.get())
                                        : Future.fromCompletionStage(
                                                Refusals.failed(
                                                        Reply.Err.unknownTopic(topic.name()))));
    }

    /** Returns the cursors in this node's view, with the latest commits of the delegated ones. */
    public Future<Map<String, CursorPosition>> positions(TopicMetadata topic) {
        var asked = new TreeMap<String, Future<Optional<CursorPosition>>>();
        for (String name : topic.namedCursors().keySet()) {
            asked.put(name, find(Delegation.Cursor.of(topic, name)));
        }
        return Future.all(List.copyOf(asked.values()))
                .map(
                        all -> {
                            var found = new TreeMap<String, CursorPosition>();
                            asked.forEach(
                                    (name, one) ->
                                            one.result().ifPresent(at -> found.put(name, at)));
                            return found;
                        });
    }

    /**
     * Once a delegation has ended, the metadata has every commit that was made before this call.
     */
    private Future<Optional<CursorPosition>> find(Delegation.Cursor cursor) {
        return Delegation.of(metadata.view(), cursor)
                .map(held -> delegations.advance(held, 0))
                .orElseGet(() -> Future.succeededFuture(Optional.empty()))
                .recover(failure -> Future.failedFuture(unchanged(Refusals.from(failure))))
                .map(at -> at.or(() -> cursor.checkpointIn(metadata.view())));
    }

    /** Moves a cursor forward; a majority of the nodes has stored it when the answer comes. */
    public Future<Reply> commit(TopicMetadata topic, Command.Commit commit) {
        var to = new CursorPosition(commit.segment(), commit.offset());
        return checked(topic, to).compose(valid -> commit(topic, commit.name(), to, ATTEMPTS_MAX));
    }

    private Future<Reply> commit(
            TopicMetadata topic, String name, CursorPosition to, int attempts) {
        if (attempts == 0) {
            return contended(name);
        }
        var cursor = Delegation.Cursor.of(topic, name);
        Supplier<Future<Reply>> again = () -> commit(topic, name, to, attempts - 1);
        Optional<Delegation> held = Delegation.of(metadata.view(), cursor);
        if (held.isPresent()) {
            return held.get().covers(topic, to) && StoredTopic.of(topic).isIn(metadata.view())
                    ? advance(held.get(), to, again)
                    : delegations.release(held.get()).compose(ended -> again.get());
        }
        var move = new MetadataCommand.CommitCursor(topic.name(), topic.id(), name, to);
        return Future.fromCompletionStage(metadata.propose(move))
                .compose(
                        outcome -> {
                            if (outcome instanceof Outcome.Applied applied && applied.changed()) {
                                delegations.onCommitted(cursor);
                            }
                            return isDelegated(outcome)
                                    ? Future.fromCompletionStage(Refusals.caughtUp(metadata))
                                            .compose(current -> again.get())
                                    : settled(moved(topic, name, outcome, "COMMIT"));
                        });
    }

    private Future<Reply> advance(
            Delegation held, CursorPosition to, Supplier<Future<Reply>> ifEnded) {
        return delegations
                .advance(held, to.segment() == held.segment() ? to.offset() : 0)
                .compose(
                        at -> {
                            if (at.isEmpty()) {
                                return ifEnded.get();
                            }
                            return settled(
                                    at.get().equals(to)
                                            ? Reply.ok()
                                            : movedBack(held.cursor().name(), at.get(), to));
                        })
                .recover(failure -> Future.failedFuture(perhapsStored(Refusals.from(failure))));
    }

    /** Checks the place for a later commit, and creates the cursor at the start if it is new. */
    public Future<Void> prepareCommit(TopicMetadata topic, String name, CursorPosition to) {
        return Future.fromCompletionStage(
                        bounds.strictRefusal(
                                StoredTopic.of(topic).knownIn(metadata.view()).orElse(topic), to))
                .compose(
                        refusal ->
                                refusal.isPresent()
                                        ? Future.fromCompletionStage(Refusals.failed(refusal.get()))
                                        : createIfNew(topic, name));
    }

    private Future<Void> createIfNew(TopicMetadata topic, String name) {
        if (topic.namedCursors().containsKey(name)) {
            return Future.succeededFuture();
        }
        return Future.fromCompletionStage(
                        metadata.propose(
                                new MetadataCommand.CommitCursor(
                                        topic.name(), topic.id(), name, topic.beginning())))
                .compose(
                        outcome ->
                                moved(topic, name, outcome, "TXCURSOR") instanceof Reply.Err err
                                                && err.code() != ErrorCode.CURSOR_BACK
                                                && !isDelegated(outcome)
                                        ? Future.fromCompletionStage(Refusals.failed(err))
                                        : Future.succeededFuture());
    }

    /** Moves a cursor from a given position to another one, back as well. */
    public Future<Reply> seek(TopicMetadata topic, Command.Seek seek) {
        var to = new CursorPosition(seek.toSegment(), seek.toOffset());
        var move =
                new MetadataCommand.MoveCursor(
                        topic.name(),
                        topic.id(),
                        seek.name(),
                        new CursorPosition(seek.segment(), seek.offset()),
                        to);
        var cursor = Delegation.Cursor.of(topic, seek.name());
        return checked(topic, to)
                .compose(valid -> releaseAndPropose(cursor, move, ATTEMPTS_MAX))
                .compose(outcome -> settled(moved(topic, seek.name(), outcome, "SEEK")));
    }

    /** Deletes a cursor. Deleting one that does not exist succeeds. */
    public Future<Void> delete(TopicMetadata topic, RecordCommand.DeleteCursor request) {
        var delete = new OperationsCommand.DeleteCursor(topic.name(), topic.id(), request.name());
        return releaseAndPropose(Delegation.Cursor.of(topic, request.name()), delete, ATTEMPTS_MAX)
                .compose(
                        outcome ->
                                outcome.isApplied()
                                        ? Future.succeededFuture()
                                        : Future.fromCompletionStage(
                                                Refusals.failed(
                                                        Refusals.ofNewFeature(
                                                                outcome,
                                                                "it is safe to repeat CURSDEL"))));
    }

    private Future<Outcome> releaseAndPropose(
            Delegation.Cursor cursor, MetadataCommand change, int attempts) {
        if (attempts == 0) {
            return contended(cursor.name());
        }
        Supplier<Future<Outcome>> again = () -> releaseAndPropose(cursor, change, attempts - 1);
        Optional<Delegation> held = Delegation.of(metadata.view(), cursor);
        if (held.isPresent()) {
            return delegations.release(held.get()).compose(ended -> again.get());
        }
        return Future.fromCompletionStage(Upgrades.propose(metadata, change))
                .compose(
                        outcome ->
                                isDelegated(outcome)
                                        ? Future.fromCompletionStage(Refusals.caughtUp(metadata))
                                                .compose(current -> again.get())
                                        : Future.succeededFuture(outcome));
    }

    private Future<Void> checked(TopicMetadata topic, CursorPosition to) {
        return Future.fromCompletionStage(bounds.refusal(topic, to))
                .compose(
                        refusal ->
                                refusal.isPresent()
                                        ? Future.fromCompletionStage(Refusals.failed(refusal.get()))
                                        : Future.succeededFuture());
    }

    private static boolean isDelegated(Outcome outcome) {
        return outcome instanceof Outcome.Refused refused
                && refused.code() == RefusalCode.WRONG_STATE;
    }

    private static Future<Reply> settled(Reply reply) {
        return reply instanceof Reply.Err err
                ? Future.fromCompletionStage(Refusals.failed(err))
                : Future.succeededFuture(reply);
    }

    /** A coordinator may have stored the commit before its delegation ended. */
    private static RefusedException perhapsStored(RefusedException cause) {
        return cause.code().mayRetry()
                ? new RefusedException(ErrorCode.UNKNOWN, cause.message())
                : cause;
    }

    /** A read has no outcome that could be unknown. */
    private static RefusedException unchanged(RefusedException cause) {
        return cause.code() == ErrorCode.UNKNOWN
                ? Reason.PEER_UNAVAILABLE.refusal(cause.message())
                : cause;
    }

    private static <T> Future<T> contended(String cursor) {
        return Future.failedFuture(
                Reason.STALE_VIEW.refusal(
                        "the coordinator of cursor " + cursor + " keeps changing; try again"));
    }

    private static Reply.Err movedBack(String cursor, Object at, Object to) {
        return new Reply.Err(
                ErrorCode.CURSOR_BACK,
                "cursor %s is at %s and cannot be moved back to %s by a commit (SEEK moves it back)"
                        .formatted(cursor, at, to));
    }

    static Reply.Err noSuchPlace(TopicMetadata topic, String place) {
        return new Reply.Err(
                ErrorCode.BAD_REQUEST,
                "a cursor cannot be placed at %s because %s has no such place; STATE lists its segments"
                        .formatted(place, topic.name()));
    }

    /** The reply to a request that moves a cursor. */
    static Reply moved(TopicMetadata topic, String cursor, Outcome outcome, String verb) {
        if (outcome.isApplied()) {
            return Reply.ok();
        }
        if (outcome instanceof Outcome.Refused refused) {
            if (refused.code() == RefusalCode.CURSOR_MOVED) {
                return new Reply.Err(
                        ErrorCode.CURSOR_MOVED,
                        "cursor %s is not at the expected position: expected %s, found %s"
                                .formatted(cursor, refused.expected(), refused.found()));
            }
            if (refused.code() == RefusalCode.CURSOR_BEHIND) {
                return movedBack(cursor, refused.found(), refused.expected());
            }
            if (refused.code() == RefusalCode.TOO_MANY_CURSORS) {
                return new Reply.Err(
                        ErrorCode.BAD_REQUEST,
                        "cannot create cursor %s of %s: there can be %s; reuse an existing cursor, or remove one with 'walrus cursor delete'"
                                .formatted(cursor, topic.name(), refused.expected()));
            }
            if (refused.code() == RefusalCode.CURSOR_BEYOND) {
                return noSuchPlace(topic, refused.found());
            }
            if (refused.code() == RefusalCode.UNKNOWN_TOPIC) {
                return Reply.Err.unknownTopic(topic.name());
            }
        }
        return Refusals.of(outcome, "it is safe to repeat " + verb);
    }
}
