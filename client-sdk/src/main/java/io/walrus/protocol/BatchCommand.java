package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import java.util.List;
import java.util.Optional;

/**
 * The requests that carry compressed batches. The client sends them in place of other appends and
 * reads, so applications do not need them.
 */
public sealed interface BatchCommand extends Command.OnRecords {

    /**
     * Appends the entries of a compressed batch atomically, and returns the place of the first.
     *
     * @param segment the only segment that may store them, or 0 for whichever is open
     * @param producer the id of the producer that numbers the entries. Outside a transaction, 0
     *     means that they have no numbers
     * @param sequence the sequence number of the first entry
     * @param batch the encoded batch, which the node validates
     */
    record Append(
            String topic,
            int segment,
            long producer,
            long sequence,
            Optional<Transactional> transaction,
            Buffer batch)
            implements BatchCommand {
        public Append {
            TopicName.check(topic);
            Range.segmentOrOpen(segment);
            Range.producer(producer);
            Range.sequence(sequence);
            if (transaction.isPresent()
                    && (sequence > Integer.MAX_VALUE
                            || transaction.get().producer().producerId() != producer)) {
                throw new IllegalArgumentException(
                        "expected the transaction's producer and a sequence number below 2^31, got %d and %d"
                                .formatted(producer, sequence));
            }
        }

        @Override
        public Optional<String> transactionalId() {
            return transaction.map(in -> in.producer().id());
        }

        /** Returns the batch as a single entry. */
        @Override
        public List<Buffer> entries() {
            return List.of(batch);
        }

        @Override
        public String toString() {
            return "APPENDZ %s %s %s %s (%s bytes)"
                    .formatted(topic, segment, producer, sequence, batch.length());
        }
    }

    /** The transaction of an append, as in {@link TransactionCommand.AppendRecords}. */
    record Transactional(TransactionalProducer producer, boolean joins) {}

    /**
     * Reads like {@link PlacedRead}, but an entry of the reply may be a whole batch. Both limits
     * apply to the expanded entries.
     *
     * @param codecs the codecs that the sender can decompress, with one bit for each id
     * @param relayed the codecs of the Kafka batches that a node passes on as they are. These count
     *     with their compressed size. 0 for a client
     * @param generation makes a node's read like {@link GenerationCommand.Read}. 0 for a client
     * @param reach as in that request, and ignored without a generation
     */
    record Read(
            String topic,
            int segment,
            long offset,
            int maxBytes,
            int maxEntries,
            int codecs,
            int relayed,
            long generation,
            int reach)
            implements BatchCommand {
        public Read {
            TopicName.check(topic);
            Range.segment(segment);
            Range.offset(offset);
            Range.bytes(maxBytes);
            Range.records(maxEntries);
            if (codecs < 0 || relayed < 0 || generation < 0 || reach < 0 || reach > 2) {
                throw new IllegalArgumentException(
                        "expected two sets of codecs, a generation and a reach from 0 to 2, got %d, %d, %d and %d"
                                .formatted(codecs, relayed, generation, reach));
            }
        }

        /** Returns the same read with another byte limit. */
        public Read limitedTo(int bytes) {
            return new Read(
                    topic, segment, offset, bytes, maxEntries, codecs, relayed, generation, reach);
        }
    }
}
