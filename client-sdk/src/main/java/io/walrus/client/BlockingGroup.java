package io.walrus.client;

import static io.walrus.client.BlockingClient.await;

import io.walrus.client.BlockingWorker.AtomicHandler;
import io.walrus.client.BlockingWorker.EntryHandler;
import io.walrus.report.GroupReport;
import java.util.List;
import java.util.Objects;

/**
 * A view of a {@link TopicGroup} whose methods block and throw like those of {@link
 * BlockingClient}. {@link BlockingClient#group} creates it.
 */
public final class BlockingGroup {

    private final TopicGroup group;

    BlockingGroup(TopicGroup group) {
        this.group = group;
    }

    /** Returns the underlying group, for streams and for {@link Transaction#acknowledge}. */
    public TopicGroup async() {
        return group;
    }

    /** Creates the group or changes its settings. See {@link TopicGroup#create}. */
    public void create(TopicGroupOptions options) {
        await(() -> group.create(options));
    }

    /**
     * Starts a worker whose handler may block. This method returns at once, so you can also call it
     * on an event loop. See {@link TopicGroup#work}.
     */
    public BlockingWorker work(GroupWorkerOptions options, EntryHandler<TakenEntry> handler) {
        Objects.requireNonNull(handler, "handler");
        return new BlockingWorker(
                group,
                options,
                threads -> group.work(options, entry -> threads.run(handler, entry)));
    }

    /**
     * Like {@link #work}, in a transaction that also acknowledges the entry. See {@link
     * TopicGroup#workAtomically}.
     */
    public BlockingWorker workAtomically(
            GroupWorkerOptions options, AtomicHandler<TakenEntry> handler) {
        return workAtomically(options, new TransactionOptions(), handler);
    }

    /**
     * Like {@link #workAtomically(GroupWorkerOptions, BlockingWorker.AtomicHandler)}, with another
     * timeout.
     */
    public BlockingWorker workAtomically(
            GroupWorkerOptions options,
            TransactionOptions transactions,
            AtomicHandler<TakenEntry> handler) {
        Objects.requireNonNull(handler, "handler");
        return new BlockingWorker(
                group,
                options,
                threads ->
                        group.workAtomically(
                                options,
                                transactions,
                                (entry, tx) ->
                                        threads.run(taken -> handler.handle(taken, tx), entry)));
    }

    /** Takes entries, or returns none after the wait. See {@link TopicGroup#take}. */
    public List<TakenEntry> take(TakeOptions options) {
        return await(() -> group.take(options));
    }

    /** Marks an entry as done. See {@link TopicGroup#acknowledge(TakenEntry)}. */
    public void acknowledge(TakenEntry entry) {
        await(() -> group.acknowledge(entry));
    }

    /** Marks entries as done. See {@link TopicGroup#acknowledge(List)}. */
    public void acknowledge(List<TakenEntry> entries) {
        await(() -> group.acknowledge(entries));
    }

    /**
     * Releases entries, and returns those that were no longer held. See {@link
     * TopicGroup#giveBack}.
     */
    public List<TakenEntry> giveBack(List<TakenEntry> entries, int delayMillis, String why) {
        return await(() -> group.giveBack(entries, delayMillis, why));
    }

    /**
     * Turns entries into dead letters at once, and returns those that were no longer held. See
     * {@link TopicGroup#deadLetter}.
     */
    public List<TakenEntry> deadLetter(List<TakenEntry> entries, String why) {
        return await(() -> group.deadLetter(entries, why));
    }

    /**
     * Extends holds, and returns the entries that were no longer held. See {@link
     * TopicGroup#extend}.
     */
    public List<TakenEntry> extend(List<TakenEntry> entries, int holdMillis) {
        return await(() -> group.extend(entries, holdMillis));
    }

    /** Returns the state of the group. See {@link TopicGroup#report}. */
    public GroupReport report() {
        return await(group::report);
    }

    /** Redelivers all dead letters, and returns their number. See {@link TopicGroup#redrive()}. */
    public long redrive() {
        return await(group::redrive);
    }

    /** Moves the group to a place. See {@link TopicGroup#moveTo(Place)}. */
    public void moveTo(Place place) {
        await(() -> group.moveTo(place));
    }

    /** Moves the group to a topic offset. See {@link TopicGroup#moveTo(long)}. */
    public void moveTo(long topicOffset) {
        await(() -> group.moveTo(topicOffset));
    }

    /** Deletes the group. See {@link TopicGroup#delete}. */
    public void delete() {
        await(group::delete);
    }
}
