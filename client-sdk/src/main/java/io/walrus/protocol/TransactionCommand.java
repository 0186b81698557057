package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The requests of transactions. A transaction begins with its producer's first change. */
public interface TransactionCommand extends Command.OfTransactions {

    /** A request that needs the right to use a transactional id. */
    interface WithId extends TransactionCommand {
        /** Returns the transactional id. */
        String id();

        @Override
        default Optional<String> transactionalId() {
            return Optional.of(id());
        }
    }

    /** A request of the holder of a transactional id. */
    interface OfProducer extends WithId {
        TransactionalProducer producer();

        @Override
        default String id() {
            return producer().id();
        }
    }

    /**
     * Takes over a transactional id. This fences its previous holder, and aborts that holder's open
     * transaction. The JSON reply has the {@code producer} id and the {@code epoch}.
     *
     * @param instance a random positive number that identifies the sender, or 0. From feature level
     *     12 on, a second request with the same number changes nothing. It returns the current
     *     epoch, or {@code FENCED} if another producer has taken the id. Nodes before version 0.6.0
     *     refuse a positive number with {@code BAD_REQUEST}
     */
    record Init(String id, int timeoutMillis, long instance) implements WithId {
        public Init {
            TransactionalProducer.checkId(id);
            TransactionalProducer.checkTimeout(timeoutMillis);
            if (instance < 0) {
                throw new IllegalArgumentException(
                        "the instance must be at least 0, got " + instance);
            }
        }

        /** Creates a request that fences the holder each time it arrives. */
        public Init(String id, int timeoutMillis) {
            this(id, timeoutMillis, 0);
        }

        @Override
        public String toString() {
            return "TXINIT " + TransactionalProducer.shown(id);
        }
    }

    /**
     * Appends records in a transaction, at consecutive offsets, and returns the place of the first.
     *
     * @param segment the only segment that may store them, or 0 for whichever is open
     * @param joins whether the partition is added to the transaction if necessary. Only older Kafka
     *     producers add it beforehand
     * @param sequence the number of records that this epoch has sent to the partition before
     * @param entries the records in {@link RecordFormat}
     */
    record AppendRecords(
            String topic,
            int segment,
            TransactionalProducer producer,
            boolean joins,
            int sequence,
            List<Buffer> entries)
            implements OfProducer, Command.OnRecords {
        public AppendRecords {
            entries = new RecordCommand.Append(topic, segment, 0, sequence, entries).entries();
        }

        @Override
        public String toString() {
            return "TXAPPEND %s %s %s (%s records)"
                    .formatted(topic, producer, sequence, entries.size());
        }
    }

    /** Moves a named cursor forward to a place when the transaction commits. */
    record CommitCursor(
            String topic, String name, int segment, long offset, TransactionalProducer producer)
            implements OfProducer, Command.OnRecords {
        public CommitCursor {
            TopicName.check(topic);
            TopicName.checkCursor(name);
            Range.segment(segment);
            Range.offset(offset);
        }
    }

    /**
     * Commits or aborts the open transaction. The reply is like that of {@link Init}, for the next
     * transaction. Its {@code pending} is true if an outcome of the id has yet to reach a
     * participant. A repeated request gets the same outcome.
     *
     * <p>Only {@code ABORTED} and {@code FENCED} prove that the transaction was not committed.
     */
    record End(TransactionalProducer producer, boolean commits) implements OfProducer {}

    /**
     * Returns a partition's topic offsets {@code start}, {@code stable} and {@code end} as JSON,
     * with its {@code open} transactions. No record before the stable offset belongs to one of
     * them.
     */
    record Status(String topic) implements TransactionCommand, Command.OnRecords {
        public Status {
            TopicName.check(topic);
        }
    }

    /**
     * Like {@link Status}, but checks with the coordinators, so that {@code open} has no
     * transaction that was committed before this request. The stable offset still waits for their
     * markers.
     */
    record Check(String topic) implements TransactionCommand, Command.OnRecords {
        public Check {
            TopicName.check(topic);
        }
    }

    /**
     * Reads like READX, but treats the records of some transactions as holes. It still stops at any
     * other transaction whose outcome the replica does not know.
     *
     * @param skipped their numbers, which are sent as big-endian i64 in one entry
     */
    record ReadPast(PlacedRead read, Set<Long> skipped)
            implements TransactionCommand, Command.OnRecords {

        /** More than the coordinators together allow to be unfinished. */
        private static final int SKIPPED_MAX = 4_096;

        public ReadPast {
            checkCount(skipped.size());
            skipped = Set.copyOf(skipped);
        }

        static ReadPast of(PlacedRead read, List<Buffer> entries) {
            Buffer numbers = entries.get(0);
            if (entries.size() != 1 || numbers.length() % Long.BYTES != 0) {
                throw new IllegalArgumentException(
                        "expected 1 entry with 8 bytes for each transaction, got %d, the first with %d bytes"
                                .formatted(entries.size(), numbers.length()));
            }
            checkCount(numbers.length() / Long.BYTES);
            var skipped = new HashSet<Long>();
            for (int at = 0; at < numbers.length(); at += Long.BYTES) {
                skipped.add(numbers.getLong(at));
            }
            return new ReadPast(read, skipped);
        }

        @Override
        public String topic() {
            return read.topic();
        }

        @Override
        public List<Buffer> entries() {
            Buffer numbers = Buffer.buffer(Long.BYTES * skipped.size());
            skipped.stream().sorted().forEach(numbers::appendLong);
            return List.of(numbers);
        }

        private static void checkCount(int count) {
            if (count > SKIPPED_MAX) {
                throw new IllegalArgumentException(
                        "a read can skip at most %d transactions, got %d"
                                .formatted(SKIPPED_MAX, count));
            }
        }
    }

    /**
     * Lists the oldest 1,000 unfinished transactions that the token may see. The JSON reply has
     * their {@code total}, the {@code transactions}, and the {@code problems} that made it
     * incomplete.
     *
     * <p>Each has its {@code number}, {@code id}, {@code producer}, {@code epoch}, {@code state},
     * {@code coordinator}, {@code start_millis}, {@code age_millis}, {@code timeout_millis}, {@code
     * participant_count} and first {@code participants}. A participant's {@code kind} is {@code
     * records}, {@code cursor}, {@code group}, {@code kafka_offsets} or {@code deleted}. It has a
     * {@code topic} and a {@code name} where they apply.
     */
    record ListAll() implements TransactionCommand {}

    /**
     * Like {@link ListAll}, for one number or one transactional id. An idle id is described without
     * a number.
     *
     * <p>Each transaction also has the {@code readers} that cannot pass it, with their {@code kind}
     * ({@code cursor}, {@code group} or {@code kafka_group}), {@code name}, {@code topic}, {@code
     * offset} and {@code lag}, and the offset that each {@code stops_at}.
     */
    record Show(boolean isNumber, String name) implements TransactionCommand {
        public Show {
            if (isNumber) {
                checkNumber(name);
            } else {
                TransactionalProducer.checkId(name);
            }
        }

        @Override
        public String toString() {
            return "TXSHOW " + TransactionalProducer.shown(name);
        }
    }

    /**
     * Aborts a transaction for an operator. The JSON reply's {@code state} is {@code aborting},
     * {@code committing} if it is too late, or {@code empty} if no unfinished transaction has the
     * number.
     */
    record Abort(long number) implements TransactionCommand {
        public Abort {
            checkNumber(Long.toString(number));
        }
    }

    /** Carries one encoded request to a transaction coordinator. Only nodes may send it. */
    record Call(String topic, List<Buffer> entries)
            implements TransactionCommand, Command.OnRecords {
        public Call {
            TopicName.check(topic);
            entries = List.copyOf(entries);
            if (entries.size() != 1) {
                throw new IllegalArgumentException("expected 1 entry, got " + entries.size());
            }
        }
    }

    /** Has the leader of a topic store the outcome of a transaction. Only nodes may send it. */
    record Mark(String topic, long transaction, boolean commits)
            implements TransactionCommand, Command.OnRecords {
        public Mark {
            TopicName.check(topic);
        }
    }

    /** Lists the transactions without a marker in a sealed segment. Only nodes may send it. */
    record Unfinished(String topic, int segment) implements TransactionCommand, Command.OnRecords {
        public Unfinished {
            TopicName.check(topic);
            Range.segment(segment);
        }
    }

    private static void checkNumber(String text) {
        if (!text.matches("[1-9][0-9]{0,18}") || Long.parseUnsignedLong(text) < 0) {
            throw new IllegalArgumentException(
                    "a transaction's number must be a positive 64-bit integer, got "
                            + Escaped.text(text));
        }
    }
}
