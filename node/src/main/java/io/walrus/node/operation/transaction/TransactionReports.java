package io.walrus.node.operation.transaction;

import io.walrus.node.operation.transaction.TransactionReport.State;
import io.walrus.node.operation.transaction.TransactionState.Unfinished;
import io.walrus.protocol.TransactionalProducer;
import java.util.List;
import java.util.stream.Stream;

/** Describes the state of one coordinator. */
final class TransactionReports {

    static final int LISTED_PARTICIPANTS_MAX = 16;

    private TransactionReports() {}

    /** Unfinished transactions come first, oldest first. */
    static List<TransactionReport> of(
            TransactionState state, CoordinatorRequest.Describe wanted, long nowNanos) {
        String id = wanted.id();
        if (wanted.number() != CoordinatorRequest.ANY) {
            return state
                    .find(wanted.number())
                    .map(one -> of(one, Integer.MAX_VALUE, nowNanos))
                    .stream()
                    .toList();
        }
        Stream<TransactionReport> unfinished =
                id == null
                        ? state.unfinished().stream()
                                .map(one -> of(one, LISTED_PARTICIPANTS_MAX, nowNanos))
                        : state.unfinishedOf(id).stream()
                                .map(one -> of(one, Integer.MAX_VALUE, nowNanos));
        if (!wanted.withIdle()) {
            return unfinished.toList();
        }
        Stream<Holder> holders = id == null ? state.holders().stream() : state.holder(id).stream();
        return Stream.concat(
                        unfinished,
                        holders.filter(one -> state.unfinishedOf(one.producer().id()).isEmpty())
                                .map(TransactionReports::ofIdle))
                .toList();
    }

    private static TransactionReport of(Unfinished one, int participantsMax, long nowNanos) {
        return new TransactionReport(
                shown(one.begun.producer()),
                one.number(),
                one.state,
                one.begun.timeoutMillis(),
                one.begun.startMillis(),
                one.ageMillis(nowNanos),
                one.participants.size(),
                one.participants.values().stream().limit(participantsMax).toList());
    }

    private static TransactionReport ofIdle(Holder holder) {
        State state =
                switch (holder.lastResult()) {
                    case NONE -> State.EMPTY;
                    case COMMITTED -> State.COMMITTED;
                    case ABORTED, TIMED_OUT, ABORTED_BY_OPERATOR, LOST_PART -> State.ABORTED;
                };
        return new TransactionReport(
                shown(holder.producer()), 0, state, holder.timeoutMillis(), -1, 0, 0, List.of());
    }

    private static TransactionalProducer shown(TransactionalProducer producer) {
        return new TransactionalProducer(
                TransactionalProducer.shown(producer.id()),
                producer.producerId(),
                producer.epoch());
    }
}
