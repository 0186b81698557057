package io.walrus.node.adapter.verb;

import io.vertx.core.json.JsonObject;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.Delegation;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.cursor.Delegations;
import io.walrus.node.operation.cursor.NamedCursors;
import io.walrus.node.operation.plane.PeerCalls;
import io.walrus.node.routing.ReplyCodecs;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Reads, moves and deletes named cursors. */
public final class NamedCursorHandlers implements VerbTable.Feature {

    private final NamedCursors cursors;
    private final Delegations delegations;

    public NamedCursorHandlers(NamedCursors cursors, Delegations delegations) {
        this.cursors = cursors;
        this.delegations = delegations;
    }

    @Override
    public void register(VerbTable verbs) {
        verbs.onAnyNode(
                Command.Cursor.class,
                ReplyCodecs.PLACE,
                (topic, it) -> cursors.position(topic, it.name()));
        verbs.onAnyNode(
                Command.Cursors.class,
                ReplyCodecs.VERBATIM,
                (topic, it) -> cursors.all(topic).thenApply(NamedCursorHandlers::toJson));
        verbs.routed(
                Command.Commit.class,
                ReplyCodecs.DONE,
                (topic, it, call) -> call.completeWith(commit(topic, it, call.chargedUser())));
        verbs.routed(
                Command.Seek.class,
                ReplyCodecs.DONE,
                (topic, it, call) -> call.completeWith(seek(topic, it, call.chargedUser())));
        verbs.onAnyNode(
                RecordCommand.DeleteCursor.class,
                ReplyCodecs.DONE,
                (topic, it) -> cursors.delete(topic, it.name()));
        verbs.onLeader(RecordCommand.CursorCall.class, PeerCalls.OPTIONAL_PLACE, this::delegated);
    }

    private CompletionStage<Void> commit(TopicMetadata topic, Command.Commit commit, String user) {
        return cursors.commit(
                topic, commit.name(), new CursorPosition(commit.segment(), commit.offset()), user);
    }

    private CompletionStage<Void> seek(TopicMetadata topic, Command.Seek seek, String user) {
        return cursors.seek(
                topic,
                seek.name(),
                new CursorPosition(seek.segment(), seek.offset()),
                new CursorPosition(seek.toSegment(), seek.toOffset()),
                user);
    }

    private CompletionStage<Optional<CursorPosition>> delegated(
            TopicMetadata topic, RecordCommand.CursorCall call) {
        var cursor = new Delegation.Cursor(call.partition(), call.partitionId(), call.name());
        return delegations.answer(topic, cursor, call.delegation(), call.offset(), call.releases());
    }

    private static Reply toJson(Map<String, CursorPosition> cursors) {
        var json = new JsonObject();
        cursors.forEach(
                (name, at) ->
                        json.put(
                                name,
                                JsonObject.of("segment", at.segment(), "offset", at.offset())));
        return ReplyCodecs.json(json);
    }
}
