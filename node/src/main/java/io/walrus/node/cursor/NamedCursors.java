package io.walrus.node.cursor;

import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.OperationsCommand;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.RefusalCode;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.StoredTopic;
import io.walrus.node.upgrade.Upgrades;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Named cursors: positions that the cluster keeps for readers. Any node reads and moves them, with
 * the consent of the whole cluster. Any thread; nothing blocks.
 */
public final class NamedCursors {

    private final MetadataService metadata;
    private final CursorBounds bounds;

    public NamedCursors(MetadataService metadata, CursorBounds bounds) {
        this.metadata = metadata;
        this.bounds = bounds;
    }

    public void position(TopicMetadata topic, Command.Cursor cursor, Consumer<Reply> answer) {
        read(topic, answer, now -> positionOf(now, cursor.name()));
    }

    private static Reply positionOf(TopicMetadata topic, String cursor) {
        CursorPosition at = topic.namedCursors().getOrDefault(cursor, topic.beginning());
        return new Reply.Place(at.segment(), at.offset());
    }

    public void all(TopicMetadata topic, Consumer<Reply> answer) {
        read(topic, answer, NamedCursors::allOf);
    }

    private static Reply allOf(TopicMetadata topic) {
        var json = new JsonObject();
        topic.namedCursors()
                .forEach(
                        (name, at) ->
                                json.put(
                                        name,
                                        new JsonObject()
                                                .put("segment", at.segment())
                                                .put("offset", at.offset())));
        return new Reply.Json(json.encode());
    }

    /** Reads after everything that was committed anywhere before. */
    private void read(
            TopicMetadata topic, Consumer<Reply> answer, Function<TopicMetadata, Reply> read) {
        metadata.catchUp()
                .thenAccept(
                        isUpToDate ->
                                answer.accept(
                                        isUpToDate
                                                ? metadata.view()
                                                        .topic(topic.name())
                                                        .map(read)
                                                        .orElse(
                                                                Reply.Err.unknownTopic(
                                                                        topic.name()))
                                                : Refusals.unreachable()));
    }

    /** Moves a cursor forward; a majority of the nodes has stored it when the answer comes. */
    public void commit(TopicMetadata topic, Command.Commit commit, Consumer<Reply> answer) {
        var to = new CursorPosition(commit.segment(), commit.offset());
        var move = new MetadataCommand.CommitCursor(topic.name(), topic.id(), commit.name(), to);
        move(topic, commit.name(), to, move, "COMMIT", answer);
    }

    /** Checks the place for a later commit, and creates the cursor at the start if it is new. */
    public Future<Void> prepareCommit(TopicMetadata topic, String name, CursorPosition to) {
        return Future.fromCompletionStage(
                        bounds.strictRefusal(
                                StoredTopic.of(topic).knownIn(metadata.view()).orElse(topic), to))
                .compose(
                        refusal ->
                                refusal.isPresent()
                                        ? Refusals.failed(refusal.get())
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
                                        ? Refusals.failed(err)
                                        : Future.succeededFuture());
    }

    /** Moves a cursor from a given position to another one, back as well. */
    public void seek(TopicMetadata topic, Command.Seek seek, Consumer<Reply> answer) {
        var to = new CursorPosition(seek.toSegment(), seek.toOffset());
        var move =
                new MetadataCommand.MoveCursor(
                        topic.name(),
                        topic.id(),
                        seek.name(),
                        new CursorPosition(seek.segment(), seek.offset()),
                        to);
        move(topic, seek.name(), to, move, "SEEK", answer);
    }

    /** Deletes a cursor. Deleting one that does not exist succeeds. */
    public void delete(TopicMetadata topic, String name, Consumer<Reply> answer) {
        Upgrades.propose(
                        metadata,
                        new OperationsCommand.DeleteCursor(topic.name(), topic.id(), name))
                .thenAccept(
                        outcome ->
                                answer.accept(
                                        outcome.isApplied()
                                                ? Reply.ok()
                                                : Refusals.ofNewFeature(
                                                        outcome, "it is safe to repeat CURSDEL")));
    }

    private void move(
            TopicMetadata topic,
            String cursor,
            CursorPosition to,
            MetadataCommand move,
            String verb,
            Consumer<Reply> answer) {
        bounds.refusal(topic, to)
                .thenAccept(
                        refusal ->
                                refusal.ifPresentOrElse(
                                        answer,
                                        () ->
                                                metadata.propose(move)
                                                        .thenAccept(
                                                                outcome ->
                                                                        answer.accept(
                                                                                moved(
                                                                                        topic,
                                                                                        cursor,
                                                                                        outcome,
                                                                                        verb)))));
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
                return new Reply.Err(
                        ErrorCode.CURSOR_BACK,
                        "cursor %s is at %s and cannot be moved back to %s by a commit (SEEK moves it back)"
                                .formatted(cursor, refused.found(), refused.expected()));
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
