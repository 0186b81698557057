package io.walrus.node.operation.cursor;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.segment.read.EntryCollector;
import io.walrus.node.segment.read.EntryForm;
import io.walrus.node.segment.read.ReadBatch;
import io.walrus.node.task.Failures;
import io.walrus.node.task.SerialTask;
import io.walrus.node.task.Stages;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The shared cursor of one topic: gives each entry to one reader, in order.
 *
 * <p>It works in steps: read as many entries as readers wait for, store the new position, then
 * answer the readers, so that no entry is given out twice after a crash. Under at-least-once the
 * readers are answered first, and the position is stored after {@value #UNSTORED_MAX} entries, on
 * {@link #settle}, and before the cursor is frozen. Readers are served in the order of their calls,
 * and successive ones share a step within its limits.
 *
 * <p>The lock guards the queue of readers and is never held during I/O.
 */
public final class SharedCursor {

    private static final int READ_ENTRIES_MAX = 2_000;
    private static final int READ_BYTES_MAX = 4 << 20;

    /** Under at-least-once, the most entries that come again after a crash. */
    static final int UNSTORED_MAX = 1_000;

    /** The entries and the stored position. */
    interface Source {
        /** This node does not own the cursor, or does not know its position. */
        int NONE = 0;

        /**
         * The number of the period in which this node owns the cursor without a break. Another node
         * may have moved the cursor between two terms, so nothing is kept from one to the next.
         */
        int term();

        /** The epoch of the open segment. An unused segment keeps its number when it moves. */
        default long epoch() {
            return 0;
        }

        /** The stored position. Like the methods below, it fails unless the term still lasts. */
        CompletionStage<CursorPosition> cursor(int term);

        CompletionStage<Void> moveCursor(int term, CursorPosition place);

        CompletionStage<ReadBatch> read(int term, CursorPosition place, EntryCollector collector);

        /** How many entries between two places are not kept any more. */
        long removedBetween(CursorPosition from, CursorPosition next);

        /** Whether a planned stop could leave a new position unconfirmed. */
        default boolean isStopping() {
            return false;
        }
    }

    @FunctionalInterface
    public interface Reader {
        /** Called once: with the entries, none if there are none yet, or with the failure. */
        void done(List<Buffer> entries, Throwable failure);

        /** Told before the entries how many were removed that would have come before them. */
        default void missed(long count) {}

        /** Called before {@link #done} for a read of records, with the place after the last one. */
        default void endsAt(CursorPosition next) {}

        /** Whether the client is still connected; asked before entries are taken for it. */
        default boolean isConnected() {
            return true;
        }

        /** Whether it may wait while the cursor is frozen; asked repeatedly. */
        default boolean mayWait() {
            return true;
        }
    }

    /** A request of a reader. */
    public record Read(
            int entriesMax, int bytesMax, boolean takes, boolean asRecords, Reader reader) {
        public static Read one(Reader reader) {
            return new Read(1, READ_BYTES_MAX, true, false, reader);
        }

        public static Read peek(Reader reader) {
            return new Read(1, 1, false, false, reader);
        }

        public static Read many(int entriesMax, int bytesMax, Reader reader) {
            return new Read(entriesMax, bytesMax, true, false, reader);
        }

        /** Takes stored records instead of payloads, in a step of its own. */
        public static Read records(int entriesMax, int bytesMax, Reader reader) {
            return new Read(entriesMax, bytesMax, true, true, reader);
        }

        /** Whether it can share a step; the first reader sets the limit of bytes. */
        boolean mayShareStepOf(Read first, int entriesBefore) {
            return takes
                    && first.takes()
                    && !asRecords
                    && !first.asRecords()
                    && bytesMax >= first.bytesMax()
                    && entriesBefore + entriesMax <= READ_ENTRIES_MAX;
        }
    }

    /** A change of the position without entries for a reader. */
    private record Move<T>(Supplier<CompletionStage<T>> work, CompletableFuture<T> done) {
        CompletableFuture<T> begin() {
            work.get().whenComplete((result, failure) -> Stages.complete(done, result, failure));
            return done;
        }

        CompletableFuture<T> refuse() {
            done.completeExceptionally(standsStill());
            return done;
        }
    }

    private final Source source;

    private final BooleanSupplier isAtLeastOnce;
    private final Runnable isBehind;
    private final Deque<Read> reads = new ArrayDeque<>();
    private final Deque<Move<?>> moves = new ArrayDeque<>();

    /**
     * The current position; null before it is loaded and after a failure. Used by one step at a
     * time.
     */
    private CursorPosition place;

    /** Removed entries that {@link #place} has passed, and no reader was told of. */
    private long missed;

    /** The term in which {@link #place} was loaded. */
    private int term = Source.NONE;

    private long epoch;

    private final SerialTask steps = new SerialTask(this::step);

    /** The segment whose rollover has frozen the cursor. */
    private int frozenFor;

    /** Another node may have moved the cursor while it was frozen. */
    private boolean mustReload;

    /** Entries that were given out since the position was stored. */
    private int unstored;

    private boolean settles;

    /** Completed when the cursor is frozen; null while it serves readers. */
    private CompletableFuture<Void> frozen;

    /**
     * @param isAtLeastOnce asked at each step whether readers are answered before the position is
     *     stored
     * @param isBehind called when entries were given out beyond the stored position; call {@link
     *     #settle} later
     */
    SharedCursor(Source source, BooleanSupplier isAtLeastOnce, Runnable isBehind) {

        this.source = source;
        this.isAtLeastOnce = isAtLeastOnce;
        this.isBehind = isBehind;
    }

    public void read(Read read) {
        synchronized (this) {
            reads.add(read);
        }
        steps.request();
        refuseExpired();
    }

    /**
     * Moves the stored position between two steps; the next step begins at the new one. Fails while
     * the cursor is frozen.
     */
    public <T> CompletionStage<T> move(Supplier<CompletionStage<T>> work) {
        var move = new Move<T>(work, new CompletableFuture<>());
        synchronized (this) {
            moves.add(move);
        }
        steps.request();
        return move.done();
    }

    /**
     * Freezes the cursor: readers wait as long as they may. Completes when the current step has
     * ended and the position is stored.
     */
    CompletionStage<Void> freeze(int segment) {
        CompletionStage<Void> still;
        synchronized (this) {
            frozenFor = Math.max(frozenFor, segment);
            if (frozen == null) {
                frozen = new CompletableFuture<>();
            }
            still = frozen;
        }
        steps.request();
        refuseExpired();
        return still;
    }

    /** While the cursor is frozen, refuses readers whose time is up; call it periodically. */
    void refuseExpired() {
        var impatient = new ArrayList<Read>();
        synchronized (this) {
            if (frozen != null) {
                reads.removeIf(read -> !read.reader().mayWait() && impatient.add(read));
            }
        }
        impatient.forEach(read -> read.reader().done(null, standsStill()));
    }

    /** Stores the position if entries were given out beyond it; call it periodically. */
    void settle() {
        synchronized (this) {
            if (unstored == 0) {
                return;
            }
            settles = true;
        }
        steps.request();
    }

    /**
     * Serves readers again, from the stored position, unless a later segment has frozen the cursor.
     */
    boolean thaw(int segment) {
        CompletableFuture<Void> freezing;
        synchronized (this) {
            if (segment < frozenFor) {
                return false;
            }
            freezing = frozen;
            frozen = null;
            mustReload = true;
        }
        if (freezing != null) {
            freezing.completeExceptionally(standsStill());
        }
        steps.request();
        return true;
    }

    /**
     * Runs the next step, and asks for another round after it. Without one, a freeze is complete.
     */
    private CompletionStage<?> step() {
        forgetOtherTerm();
        return next().get();
    }

    /** Chosen under the lock, and started without it. */
    private synchronized Supplier<CompletionStage<?>> next() {
        if (mustStoreFirst()) {
            return andAgain(this::storeBehind);
        }
        if (mustReload && unstored == 0) {
            place = null;
        }
        mustReload = false;
        Move<?> move = moves.poll();
        if (move != null) {
            place = null;
            return andAgain(frozen == null ? move::begin : move::refuse);
        }
        List<Read> served = takeNeighbours();
        if (!served.isEmpty()) {
            return andAgain(() -> serve(served));
        }
        CompletableFuture<Void> still = frozen;
        return () -> CompletableFuture.completedStage(still != null && still.complete(null));
    }

    private Supplier<CompletionStage<?>> andAgain(Supplier<CompletionStage<?>> step) {
        return () -> {
            steps.request();
            return step.get();
        };
    }

    private CompletionStage<?> serve(List<Read> served) {
        Read first = served.get(0);
        int wanted = wantedBy(served);
        boolean storesFirst = first.takes() && !isAtLeastOnce.getAsBoolean();
        missed = place == null ? 0 : missed;
        CompletionStage<CursorPosition> at =
                place == null ? source.cursor(term) : CompletableFuture.completedFuture(place);
        // The reply to GETR has only the place after its last record.
        EntryCollector collector =
                first.asRecords()
                        ? EntryCollector.consecutive(EntryForm.RECORD, wanted, first.bytesMax())
                        : EntryCollector.of(EntryForm.PAYLOAD, wanted, first.bytesMax());
        return at.thenCompose(from -> source.read(term, from, collector))
                .thenApply(found -> found.first(wantedBy(stillThere(served))))
                .thenCompose(found -> take(found, first.takes(), storesFirst))
                .whenComplete(
                        (found, failure) -> {
                            if (failure == null) {
                                CursorPosition from = at.toCompletableFuture().join();
                                missed += source.removedBetween(from, found.start());
                                place = first.takes() ? found.next() : found.start();
                                note(first.takes() && !storesFirst ? found.entries().size() : 0);
                                if (first.takes() && !found.entries().isEmpty()) {
                                    tellMissed(served.get(0).reader());
                                }
                                if (first.asRecords()) {
                                    first.reader().endsAt(found.next());
                                }
                                handOut(served, found.entries());
                            } else {
                                forgetUnlessBehind(Failures.causeOf(failure));
                                served.forEach(
                                        read ->
                                                read.reader()
                                                        .done(null, Failures.causeOf(failure)));
                            }
                        });
    }

    private void tellMissed(Reader reader) {
        if (missed > 0) {
            reader.missed(missed);
            missed = 0;
        }
    }

    private static int wantedBy(List<Read> served) {
        int wanted = 0;
        for (int i = 0; i < served.size(); i++) {
            wanted += served.get(i).entriesMax();
        }
        return wanted;
    }

    /** Answers readers whose clients have disconnected; the next readers get their entries. */
    private static List<Read> stillThere(List<Read> served) {
        for (Iterator<Read> each = served.iterator(); each.hasNext(); ) {
            Reader reader = each.next().reader();
            if (!reader.isConnected()) {
                each.remove();
                reader.done(List.of(), null);
            }
        }
        return served;
    }

    private synchronized void forgetOtherTerm() {
        long epochNow = source.epoch();
        int now = source.term();
        if (now != term || epochNow != epoch) {
            term = now;
            epoch = epochNow;
            place = null;
            unstored = 0;
        }
    }

    private boolean mustStoreFirst() {
        return unstored > 0
                && (settles
                        || frozen != null
                        || !moves.isEmpty()
                        || unstored >= UNSTORED_MAX
                        || !isAtLeastOnce.getAsBoolean());
    }

    /** After a failure the entries are given out again, here or by the next owner. */
    private CompletionStage<Void> storeBehind() {
        synchronized (this) {
            unstored = 0;
            settles = false;
        }
        return source.moveCursor(term, place)
                .whenComplete(
                        (stored, failure) -> {
                            if (failure != null) {
                                place = null;
                            }
                        });
    }

    private void note(int handedOut) {
        synchronized (this) {
            unstored += handedOut;
        }
        if (handedOut > 0) {
            isBehind.run();
        }
    }

    /**
     * Keeps the position after a failed read while entries beyond the stored one were given out, so
     * that they do not come again.
     */
    private synchronized void forgetUnlessBehind(Throwable failure) {
        if (unstored == 0 || failure instanceof CursorSource.NotOwnerException) {
            place = null;
            unstored = 0;
        }
    }

    /** This is the last moment at which a read can be refused without losing its entries. */
    private CompletionStage<ReadBatch> take(ReadBatch found, boolean takes, boolean storesFirst) {
        if (!takes || found.entries().isEmpty()) {
            return CompletableFuture.completedFuture(found);
        }
        if (source.isStopping()) {
            return CompletableFuture.failedFuture(
                    Reason.NOT_LEADER.refusal(
                            "the shared cursor cannot move while its leader or most of its replicas are stopping; try again"));
        }
        return storesFirst
                ? source.moveCursor(term, found.next()).thenApply(stored -> found)
                : CompletableFuture.completedFuture(found);
    }

    /** The next readers that can share a step; none if the cursor is idle again. */
    private List<Read> takeNeighbours() {
        var taken = new ArrayList<Read>();
        int wanted = 0;
        Read next;
        while (frozen == null
                && (next = reads.peek()) != null
                && (taken.isEmpty() || next.mayShareStepOf(taken.get(0), wanted))) {
            taken.add(reads.poll());
            wanted += next.entriesMax();
        }

        return taken;
    }

    /**
     * Answers the readers. Those for whom the read brought no entries go back to the front of the
     * queue.
     */
    private void handOut(List<Read> served, List<Buffer> entries) {
        if (entries.isEmpty()) {
            served.forEach(read -> read.reader().done(List.of(), null));
            return;
        }
        int next = 0;
        for (int from = 0; from < entries.size() && next < served.size(); next++) {
            Read read = served.get(next);
            int to = Math.min(entries.size(), from + read.entriesMax());
            read.reader().done(entries.subList(from, to), null);
            from = to;
        }
        synchronized (this) {
            for (int i = served.size() - 1; i >= next; i--) {
                reads.addFirst(served.get(i));
            }
        }
    }

    /** The next segment, and with it the owner of the cursor, is not known yet. */
    private static RefusedException standsStill() {
        return Reason.RECOVERING.refusal(
                "the shared cursor cannot move until the cluster has opened the topic's next segment; try again");
    }
}
