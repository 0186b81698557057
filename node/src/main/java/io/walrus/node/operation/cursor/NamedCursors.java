package io.walrus.node.operation.cursor;

import io.walrus.internal.wire.Advice;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.Delegation;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.OperationsCommand;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.RefusalCode;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.WithinShare;
import io.walrus.node.operation.upgrade.Upgrades;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Stages;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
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

    public CompletionStage<CursorPosition> position(TopicMetadata topic, String name) {
        return latest(topic)
                .thenCompose(
                        now ->
                                find(Delegation.Cursor.of(now, name))
                                        .thenApply(at -> at.orElse(now.beginning())));
    }

    public CompletionStage<Map<String, CursorPosition>> all(TopicMetadata topic) {
        return latest(topic).thenCompose(this::positions);
    }

    /** Returns the topic after everything that was committed anywhere before. */
    private CompletionStage<TopicMetadata> latest(TopicMetadata topic) {
        return Refusals.caughtUp(metadata)
                .thenApply(current -> metadata.view().topic(topic.name()))
                .thenCompose(
                        known ->
                                known.isPresent()
                                        ? CompletableFuture.completedStage(known.get())
                                        : Refusals.failed(Reply.Err.unknownTopic(topic.name())));
    }

    /** Returns the cursors in this node's view, with the latest commits of the delegated ones. */
    public CompletionStage<Map<String, CursorPosition>> positions(TopicMetadata topic) {
        var found = new ConcurrentSkipListMap<String, CursorPosition>();
        var asked = new ArrayList<CompletionStage<Void>>();
        for (String name : topic.namedCursors().keySet()) {
            asked.add(
                    find(Delegation.Cursor.of(topic, name))
                            .thenAccept(one -> one.ifPresent(at -> found.put(name, at))));
        }
        return Stages.allFailFast(asked).thenApply(all -> found);
    }

    /**
     * Once a delegation has ended, the metadata has every commit that was made before this call.
     */
    private CompletionStage<Optional<CursorPosition>> find(Delegation.Cursor cursor) {
        return Delegation.of(metadata.view(), cursor)
                .map(held -> delegations.advance(held, 0))
                .orElseGet(() -> CompletableFuture.completedStage(Optional.empty()))
                .exceptionallyCompose(
                        failure -> CompletableFuture.failedStage(unchanged(Refusals.from(failure))))
                .thenApply(at -> at.or(() -> cursor.checkpointIn(metadata.view())));
    }

    /** Moves a cursor forward; a majority of the nodes has stored it when the answer comes. */
    public CompletionStage<Void> commit(
            TopicMetadata topic, String name, CursorPosition to, String user) {
        return checked(topic, to).thenCompose(valid -> commit(topic, name, to, user, ATTEMPTS_MAX));
    }

    private CompletionStage<Void> commit(
            TopicMetadata topic, String name, CursorPosition to, String user, int attempts) {
        if (attempts == 0) {
            return contended(name);
        }
        var cursor = Delegation.Cursor.of(topic, name);
        Supplier<CompletionStage<Void>> again = () -> commit(topic, name, to, user, attempts - 1);
        Optional<Delegation> held = Delegation.of(metadata.view(), cursor);
        if (held.isPresent()) {
            return held.get().covers(topic, to) && StoredTopic.of(topic).isIn(metadata.view())
                    ? advance(held.get(), to, again)
                    : delegations.release(held.get()).thenCompose(ended -> again.get());
        }
        var move = new MetadataCommand.CommitCursor(topic.name(), topic.id(), name, to);
        return metadata.propose(charged(topic, name, user, move))
                .thenCompose(
                        outcome -> {
                            if (outcome instanceof Outcome.Applied applied && applied.changed()) {
                                delegations.onCommitted(cursor);
                            }
                            return isDelegated(outcome)
                                    ? Refusals.caughtUp(metadata)
                                            .thenCompose(current -> again.get())
                                    : settled(moved(topic, name, outcome, "COMMIT"));
                        });
    }

    private CompletionStage<Void> advance(
            Delegation held, CursorPosition to, Supplier<CompletionStage<Void>> ifEnded) {
        return delegations
                .advance(held, to.segment() == held.segment() ? to.offset() : 0)
                .thenCompose(
                        at -> {
                            if (at.isEmpty()) {
                                return ifEnded.get();
                            }
                            String name = held.cursor().name();
                            var elsewhere = at.filter(place -> !place.equals(to));
                            return settled(elsewhere.map(place -> movedBack(name, place, to)));
                        })
                .exceptionallyCompose(
                        failure ->
                                CompletableFuture.failedStage(
                                        perhapsStored(Refusals.from(failure))));
    }

    /**
     * Checks the place for a later commit, and creates the cursor at the start if it is new.
     *
     * @param mayCommit fails if the commit would be refused, which must not leave a new cursor
     *     behind
     */
    public CompletionStage<Void> prepareCommit(
            TopicMetadata topic,
            String name,
            CursorPosition to,
            String user,
            Supplier<CompletionStage<?>> mayCommit) {
        return bounds.strictRefusal(
                        StoredTopic.of(topic).knownIn(metadata.view()).orElse(topic), to)
                .thenCompose(
                        refusal ->
                                refusal.isPresent()
                                        ? Refusals.failed(refusal.get())
                                        : createIfNew(topic, name, user, mayCommit));
    }

    private CompletionStage<Void> createIfNew(
            TopicMetadata topic, String name, String user, Supplier<CompletionStage<?>> mayCommit) {
        if (topic.namedCursors().containsKey(name)) {
            return CompletableFuture.completedStage(null);
        }
        var create =
                new MetadataCommand.CommitCursor(topic.name(), topic.id(), name, topic.beginning());
        return mayCommit
                .get()
                .thenCompose(allowed -> metadata.propose(charged(topic, name, user, create)))
                .thenApply(
                        outcome ->
                                moved(topic, name, outcome, "TXCURSOR")
                                        .filter(err -> !isDelegated(outcome)))
                .thenCompose(
                        refusal ->
                                settled(
                                        refusal.filter(
                                                err -> err.code() != ErrorCode.CURSOR_BACK)));
    }

    /** Moves a cursor from a given position to another one, back as well. */
    public CompletionStage<Void> seek(
            TopicMetadata topic, String name, CursorPosition from, CursorPosition to, String user) {
        var move = new MetadataCommand.MoveCursor(topic.name(), topic.id(), name, from, to);
        var cursor = Delegation.Cursor.of(topic, name);
        return checked(topic, to)
                .thenCompose(
                        valid ->
                                releaseAndPropose(
                                        cursor, charged(topic, name, user, move), ATTEMPTS_MAX))
                .thenCompose(outcome -> settled(moved(topic, name, outcome, "SEEK")));
    }

    /** Deletes a cursor. Deleting one that does not exist succeeds. */
    public CompletionStage<Void> delete(TopicMetadata topic, String name) {
        var delete = new OperationsCommand.DeleteCursor(topic.name(), topic.id(), name);
        return releaseAndPropose(Delegation.Cursor.of(topic, name), delete, ATTEMPTS_MAX)
                .thenCompose(
                        outcome ->
                                outcome.isApplied()
                                        ? CompletableFuture.completedStage(null)
                                        : Refusals.failed(
                                                Refusals.ofNewFeature(
                                                        outcome, "it is safe to repeat CURSDEL")));
    }

    private CompletionStage<Outcome> releaseAndPropose(
            Delegation.Cursor cursor, MetadataCommand change, int attempts) {
        if (attempts == 0) {
            return contended(cursor.name());
        }
        Supplier<CompletionStage<Outcome>> again =
                () -> releaseAndPropose(cursor, change, attempts - 1);
        Optional<Delegation> held = Delegation.of(metadata.view(), cursor);
        if (held.isPresent()) {
            return delegations.release(held.get()).thenCompose(ended -> again.get());
        }
        return Upgrades.propose(metadata, change)
                .thenCompose(
                        outcome ->
                                isDelegated(outcome)
                                        ? Refusals.caughtUp(metadata)
                                                .thenCompose(current -> again.get())
                                        : CompletableFuture.completedStage(outcome));
    }

    private MetadataCommand charged(
            TopicMetadata topic, String name, String user, MetadataCommand move) {
        return topic.namedCursors().containsKey(name)
                ? move
                : WithinShare.of(metadata.view(), user, ClusterMetadata.NAMED_CURSORS_MAX, move);
    }

    private CompletionStage<Void> checked(TopicMetadata topic, CursorPosition to) {
        return bounds.refusal(topic, to).thenCompose(NamedCursors::settled);
    }

    private static boolean isDelegated(Outcome outcome) {
        return outcome instanceof Outcome.Refused refused
                && refused.code() == RefusalCode.WRONG_STATE;
    }

    static CompletionStage<Void> settled(Optional<Reply.Err> refusal) {
        return refusal.isPresent()
                ? Refusals.failed(refusal.get())
                : CompletableFuture.completedStage(null);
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

    private static <T> CompletionStage<T> contended(String cursor) {
        return CompletableFuture.failedStage(
                Reason.STALE_VIEW.refusal(
                        "the coordinator of cursor " + cursor + " keeps changing; try again"));
    }

    private static Reply.Err movedBack(String cursor, Object at, Object to) {
        return new Reply.Err(
                ErrorCode.CURSOR_BACK,
                "cursor %s is at %s and cannot be moved back to %s by a commit %s"
                        .formatted(cursor, at, to, Advice.SEEK_BACK.text()));
    }

    static Reply.Err noSuchPlace(TopicMetadata topic, String place) {
        return new Reply.Err(
                ErrorCode.BAD_REQUEST,
                "a cursor cannot be placed at %s because %s has no such place; %s"
                        .formatted(place, topic.name(), Advice.LIST_SEGMENTS.text()));
    }

    /** Why a proposal has not moved a cursor; empty if it has. */
    static Optional<Reply.Err> moved(
            TopicMetadata topic, String cursor, Outcome outcome, String verb) {
        return outcome.isApplied()
                ? Optional.empty()
                : Optional.of(refusal(topic, cursor, outcome, verb));
    }

    static Reply.Err refusal(TopicMetadata topic, String cursor, Outcome outcome, String verb) {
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
