package io.walrus.client;

import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.common.Contexts;
import io.walrus.internal.Takes;
import io.walrus.internal.wire.TakenPart;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicName;
import io.walrus.protocol.internal.Fields;
import io.walrus.protocol.internal.KnownFields;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Sends the requests of a group that concern entries, each to the right partition and with the ids
 * of the group there. This class is thread-safe.
 */
final class GroupRequests {

    /** How long a {@link Sweep} waits in one partition before it looks at the others again. */
    private static final int WAIT_SLICE_MILLIS = 100;

    /**
     * After these refusals of TAKEANY, the partitions are asked one by one, which waits for
     * leaders.
     */
    private static final Set<ErrorCode> SWEEP_AFTER =
            Set.of(ErrorCode.BUSY, ErrorCode.BAD_REQUEST, ErrorCode.NO_GROUP, ErrorCode.NO_LEADER);

    /** The group that delivered an entry. */
    record Origin(int partition, Incarnation ids) {

        static Origin of(TakenEntry entry) {
            return new Origin(entry.partition(), entry.incarnation());
        }
    }

    private final WalrusClient client;
    private final Incarnations incarnations;
    private final PartitionCounts counts;
    private final RecordFallback fallback = new RecordFallback(System::nanoTime);
    private final RecordFallback sweepFallback =
            new RecordFallback(System::nanoTime, Incarnations.RECHECK_NANOS);
    private final String topic;
    private final String name;

    /** The partition that was served last. A race between takes only affects whose turn it is. */
    private volatile int lastServed = ThreadLocalRandom.current().nextInt(Partition.COUNT_MAX);

    /** Whether the last take found entries, so that the next partition may have some too. */
    private volatile boolean mayHaveBacklog;

    private volatile TakeSpread spread = TakeSpread.NONE;

    GroupRequests(
            WalrusClient client,
            Incarnations incarnations,
            PartitionCounts counts,
            String topic,
            String name) {
        this.client = client;
        this.incarnations = incarnations;
        this.counts = counts;
        this.topic = topic;
        this.name = name;
    }

    String topic() {
        return topic;
    }

    String name() {
        return name;
    }

    /** Takes entries from the next partition that has any. */
    Future<List<TakenEntry>> take(GroupCommand.Take take) {
        return take(take, 1);
    }

    /** Like {@link #take}, but asks several partitions at once if they have had few entries. */
    Future<List<TakenEntry>> takeFromSeveral(GroupCommand.Take take) {
        int parts = counts.isChecked() ? spread.partsOf(take) : 1;
        return take(take, parts)
                .andThen(
                        taken -> {
                            if (taken.succeeded() && !taken.result().isEmpty()) {
                                spread = TakeSpread.after(take, parts, taken.result());
                            }
                        });
    }

    private Future<List<TakenEntry>> take(GroupCommand.Take take, int parts) {
        long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(take.waitMillis());
        if (counts.of(topic) == null) {
            return takeWhole(take, deadlineNanos);
        }
        return takeAny(take, parts, deadlineNanos)
                .recover(
                        failure -> {
                            if (!WalrusClientException.hasCode(failure, ErrorCode.NO_TOPIC)) {
                                return Future.failedFuture(failure);
                            }
                            counts.forget(topic);
                            return takeWhole(take, deadlineNanos);
                        });
    }

    private Future<List<TakenEntry>> takeWhole(GroupCommand.Take take, long deadlineNanos) {
        return takeFrom(take)
                .recover(
                        failure ->
                                counts.learnFrom(topic, failure)
                                        ? takeAny(take, 1, deadlineNanos)
                                        : Future.failedFuture(failure));
    }

    /** A backlog is taken from each partition's own node, so that no other has to relay it. */
    private Future<List<TakenEntry>> takeAny(
            GroupCommand.Take take, int parts, long deadlineNanos) {
        Future<List<TakenEntry>> direct =
                mayHaveBacklog && parts == 1
                        ? currentCount().compose(count -> takeFromNext(take, count))
                        : Future.succeededFuture(List.of());
        return Contexts.onCaller(
                direct.compose(
                                entries ->
                                        entries.isEmpty()
                                                ? awaitAny(take, parts, deadlineNanos)
                                                : direct)
                        .andThen(this::noteOutcome));
    }

    private void noteOutcome(AsyncResult<List<TakenEntry>> taken) {
        mayHaveBacklog = taken.succeeded() && !taken.result().isEmpty();
    }

    private Future<Integer> currentCount() {
        PartitionCounts.Known known = counts.of(topic);
        return known != null && counts.ageMillis(known) < PartitionCounts.REFRESH_MILLIS
                ? Future.succeededFuture(known.count())
                : counts.lookUp(topic);
    }

    private Future<List<TakenEntry>> takeFromNext(GroupCommand.Take take, int count) {
        int partition = (lastServed + 1) % count;
        lastServed = partition;
        return takeFrom(directed(take, partition, 0));
    }

    private Future<List<TakenEntry>> awaitAny(
            GroupCommand.Take take, int parts, long deadlineNanos) {
        Supplier<Future<List<TakenEntry>>> sweep = () -> new Sweep(take, deadlineNanos).start();
        // Rounded up, so that an empty result never comes before the deadline.
        long millisLeft =
                TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime() + 999_999);
        var any = new GroupCommand.TakeAny(Takes.withWait(take, millisLeft), lastServed + 1);
        Fields fields =
                parts == 1 ? Fields.NONE : Fields.NONE.with(KnownFields.PARTS, (long) parts);
        return sweepFallback.send(
                () ->
                        send(fields.on(any))
                                .recover(
                                        failure ->
                                                needsSweep(failure)
                                                        ? sweep.get()
                                                        : Future.failedFuture(failure)),
                sweep);
    }

    private Future<List<TakenEntry>> send(Command any) {
        // Composed, because an application's own transport may throw.
        return Future.succeededFuture(any)
                .compose(client::send)
                .map(reply -> entriesOf(Replies.accepted(any, reply)));
    }

    private List<TakenEntry> entriesOf(Reply reply) {
        if (!(reply instanceof Reply.Entries some)) {
            return List.of();
        }
        var taken = new ArrayList<TakenEntry>(some.entries().size());
        for (TakenPart part : TakenPart.decode(some.entries())) {
            var ids = new Incarnation(part.topicId(), part.groupId());
            part.entries()
                    .forEach(one -> taken.add(TakenEntry.of(one, true, part.partition(), ids)));
            lastServed = part.partition();
        }
        return Collections.unmodifiableList(taken);
    }

    private static boolean needsSweep(Throwable failure) {
        return UnsupportedVerb.mayHaveConfusedTransport(failure)
                || SWEEP_AFTER.stream()
                        .anyMatch(code -> WalrusClientException.hasCode(failure, code));
    }

    private GroupCommand.Take directed(GroupCommand.Take take, int partition, long waitMillis) {
        return Takes.withWait(
                Takes.withTopic(take, new Partition(topic, partition).name()), waitMillis);
    }

    /**
     * Stands in for TAKEANY at a node that does not serve it. It asks each partition in turn, and
     * between rounds waits in the one that was served last.
     */
    private final class Sweep {
        private final GroupCommand.Take take;
        private final long deadlineNanos;
        private final Promise<List<TakenEntry>> taken = Promise.promise();

        Sweep(GroupCommand.Take take, long deadlineNanos) {
            this.take = take;
            this.deadlineNanos = deadlineNanos;
        }

        Future<List<TakenEntry>> start() {
            currentCount().onComplete(count -> ask(count, lastServed, 1), taken::fail);
            return taken.future();
        }

        private void ask(int count, int last, int step) {
            int partition = (last + step) % count;
            long millisLeft = TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime());
            // With many partitions, a longer wait keeps the polls below 1,000 a second.
            long sliceMillis = Math.min(millisLeft, Math.max(WAIT_SLICE_MILLIS, count));
            takeFrom(directed(take, partition, step < count ? 0 : sliceMillis))
                    .onComplete(
                            answer -> {
                                if (answer.failed() || !answer.result().isEmpty()) {
                                    lastServed = partition;
                                    taken.handle(answer);
                                } else if (step < count) {
                                    ask(count, last, step + 1);
                                } else if (sliceMillis > 0) {
                                    start();
                                } else {
                                    taken.complete(List.of());
                                }
                            });
        }
    }

    /** Takes from the group that currently has the name. */
    private Future<List<TakenEntry>> takeFrom(GroupCommand.Take take) {
        return incarnations
                .of(new GroupCommand.State(take.topic(), name))
                .map(
                        ids ->
                                take(ids, take)
                                        .recover(
                                                failure ->
                                                        isDeleted(failure)
                                                                ? lookUpAndTake(take)
                                                                : Future.failedFuture(failure)))
                .orElseGet(() -> lookUpAndTake(take));
    }

    private Future<List<TakenEntry>> lookUpAndTake(GroupCommand.Take take) {
        var question = new GroupCommand.State(take.topic(), name);
        return client.send(question)
                .compose(
                        reply -> {
                            Incarnation ids = Incarnation.answerTo(question, reply);
                            incarnations.remember(question, ids);
                            return take(ids, take);
                        });
    }

    private Future<List<TakenEntry>> take(Incarnation ids, GroupCommand.Take take) {
        // A node that does not report ids is older than records.
        return ids.isAny()
                ? take(ids, take, false)
                : fallback.send(() -> take(ids, take, true), () -> take(ids, take, false));
    }

    private Future<List<TakenEntry>> take(
            Incarnation ids, GroupCommand.Take take, boolean asRecords) {
        int partition = Partition.of(take.topic()).index();
        Function<Buffer, TakenEntry> decode = one -> TakenEntry.of(one, asRecords, partition, ids);
        return ask(ids, asRecords ? new GroupCommand.TakeRecords(take) : take)
                .map(
                        reply ->
                                reply instanceof Reply.Entries some
                                        ? some.entries().stream().map(decode).toList()
                                        : List.of());
    }

    /**
     * Sends a request about entries to the group that delivered them.
     *
     * @param request creates the request for the name of a topic or partition
     */
    Future<Reply> ask(Origin origin, Function<String, GroupCommand> request) {
        // An entry without ids may have been built by hand, and then its partition is not known.
        if (TopicName.hasPartition(topic) || (origin.partition() == 0 && origin.ids().isAny())) {
            return ask(origin.ids(), request.apply(topic));
        }
        Supplier<Future<Reply>> inPartition =
                () ->
                        ask(
                                origin.ids(),
                                request.apply(new Partition(topic, origin.partition()).name()));
        if (origin.partition() > 0 || counts.of(topic) != null) {
            return inPartition.get();
        }
        return ask(origin.ids(), request.apply(topic))
                .recover(
                        failure ->
                                counts.learnFrom(topic, failure)
                                        ? inPartition.get()
                                        : Future.failedFuture(failure));
    }

    private Future<Reply> ask(Incarnation ids, GroupCommand command) {
        return incarnations
                .send(ids, () -> client.send(ids.pin(command)), () -> client.send(command))
                .map(
                        reply -> {
                            if (reply instanceof Reply.Err err && isDeleted(err.code())) {
                                incarnations.forget(
                                        new GroupCommand.State(command.topic(), name), ids);
                            }
                            return Replies.accepted(command, reply);
                        });
    }

    private static boolean isDeleted(Throwable failure) {
        return failure instanceof WalrusClientException refused
                && refused.errorCode().filter(GroupRequests::isDeleted).isPresent();
    }

    static boolean isDeleted(ErrorCode code) {
        return code == ErrorCode.NO_GROUP || code == ErrorCode.NO_TOPIC;
    }
}
