package io.walrus.node.group;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.segment.RefusedException;
import io.walrus.protocol.ErrorCode;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A group's state and the log that keeps it: changes are stored in the order in which they take
 * effect.
 *
 * <p>A change takes effect before it is stored. Nobody hears of it before, since each answer waits
 * for a record, and all before it are stored then. Storing a record proves that this node is still
 * the coordinator; an answer that stores none waits for {@link #confirmed} instead. The lock guards
 * the state; work under it never waits.
 */
final class StoredState {

    private final GroupLog log;
    private final BooleanSupplier isCoordinator;
    private GroupState state;

    /**
     * @param state what was read back; null: the group is not created yet
     * @param isCoordinator whether this node holds the lease of the log's segment at this moment
     */
    StoredState(GroupLog log, @Nullable GroupState state, BooleanSupplier isCoordinator) {
        this.log = log;
        this.isCoordinator = isCoordinator;
        this.state = state;
        if (state != null) {
            addSnapshot();
        }
    }

    private CompletionStage<Void> addSnapshot() {
        List<Buffer> records = GroupRecords.snapshot(state);
        records.subList(0, records.size() - 1).forEach(log::add);
        CompletionStage<Void> stored = log.add(records.get(records.size() - 1));
        log.endSnapshot();
        return stored;
    }

    /**
     * Runs work on the state, and writes what it has changed with {@link #change}.
     *
     * @throws RefusedException if there is no such group
     */
    <T> T with(Function<GroupState, T> work) {
        T result;
        synchronized (this) {
            if (state == null) {
                throw new RefusedException(
                        ErrorCode.NO_GROUP, "no such group; create it with GROUPSET");
            }
            result = work.apply(state);
        }
        log.flush();
        return result;
    }

    /**
     * Changes the state, within {@link #with}; completes when that is stored, and all before it.
     */
    CompletionStage<Void> change(GroupChange.Kind kind, long dueMillis, long... places) {
        return change(new GroupChange(kind, dueMillis, places));
    }

    /** Likewise. */
    CompletionStage<Void> change(GroupChange change) {
        if (change.places().length == 0) {
            return confirmed();
        }
        state.apply(change);
        return log.add(GroupRecords.of(change));
    }

    /**
     * Completes when what was read from the state so far may be told: all earlier records are
     * stored, and after that this node still holds the lease. Otherwise another coordinator may
     * have changed the state, and the stage fails with an error that may be retried.
     */
    CompletionStage<Void> confirmed() {
        return log.stored()
                .handle(
                        (stored, failure) -> {
                            if (!isCoordinator.getAsBoolean()) {
                                throw new RefusedException(
                                        ErrorCode.NO_LEADER,
                                        "this node does not hold the lease of the group's coordinator; try again");
                            }
                            if (failure != null) {
                                throw log.failure();
                            }
                            return null;
                        });
    }

    /** Like {@link #change}, for letters that were sent back. */
    CompletionStage<Void> add(RedrivenLetters.Batch batch) {
        state.letters().add(batch);
        return log.add(GroupRecords.of(batch));
    }

    /**
     * Creates the group, or changes its settings.
     *
     * @param next the packed place of the first entry that a new group gets
     * @param isByKey whether the group must be in order by key
     * @throws RefusedException if it exists, and is not
     */
    CompletionStage<Void> set(GroupSettings settings, long next, boolean isByKey) {
        CompletionStage<Void> stored;
        synchronized (this) {
            if (state == null) {
                state = new GroupState(settings, next, isByKey);
                stored = addSnapshot();
            } else if (isByKey && !state.isByKey()) {
                throw new RefusedException(
                        ErrorCode.BAD_REQUEST,
                        "the group exists and is not in order by key, which is chosen when a group"
                                + " is created; delete it first, or take another name");
            } else {
                state.set(settings);
                stored = log.add(GroupRecords.of(settings));
            }
        }
        log.flush();
        return stored;
    }

    synchronized boolean isCreated() {
        return state != null;
    }

    GroupLog log() {
        return log;
    }
}
