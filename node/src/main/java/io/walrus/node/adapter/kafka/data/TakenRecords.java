package io.walrus.node.adapter.kafka.data;

import static io.walrus.internal.KafkaRecordWriter.BATCH_HEADER_BYTES;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.BatchCodec;
import io.walrus.internal.PlacedBatch;
import io.walrus.internal.WholeBatch;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.adapter.kafka.api.Brokers;
import io.walrus.node.storage.engine.BatchVisitor.Choice;
import io.walrus.node.storage.format.Payloads;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import org.apache.kafka.common.message.ShareFetchResponseData.AcquiredRecords;
import org.jspecify.annotations.Nullable;

/**
 * The reply to a take, in the order of its offsets. A share consumer would mistake a record that is
 * out of order for a gap.
 */
final class TakenRecords {
    /** A stored record, or a whole batch. */
    private record Part(Receipt receipt, ByteBuffer stored, @Nullable WholeBatch batch) {
        static Part of(Buffer entry) {
            Buffer record = Receipt.payloadOf(entry);
            ByteBuffer stored = Payloads.viewOf(record, 0).slice();
            return new Part(
                    Receipt.of(entry),
                    stored,
                    PlacedBatch.isTakenBatch(record) ? PlacedBatch.readTaken(stored) : null);
        }

        long offset() {
            return stored.getLong(Long.BYTES);
        }

        Held heldUntil(long deadlineNanos) {
            return new Held(
                    offset(),
                    offset() + (batch == null ? 0 : batch.count() - 1),
                    receipt,
                    deadlineNanos);
        }

        /** At worst, a record has its own batch, and its headers' lengths take twice the bytes. */
        long bytesMax() {
            return 2L
                    * (BATCH_HEADER_BYTES
                            + stored.limit()
                            + (batch == null ? 0 : batch.plainBytes()));
        }
    }

    private final List<Part> parts = new ArrayList<>();
    private final List<Held> held = new ArrayList<>();

    /** Only their receipts mean anything. */
    private final List<Held> withoutOffsets = new ArrayList<>();

    TakenRecords(List<Buffer> entries, long deadlineNanos) {
        for (Buffer entry : entries) {
            Part part = Part.of(entry);
            if (part.offset() == StoredRecord.NO_OFFSET) {
                withoutOffsets.add(part.heldUntil(deadlineNanos));
            } else {
                parts.add(part);
            }
        }
        parts.sort(Comparator.comparingLong(Part::offset));
        parts.forEach(part -> hold(part.heldUntil(deadlineNanos)));
    }

    private void hold(Held next) {
        Held run = held.isEmpty() ? null : held.get(held.size() - 1);
        if (run != null
                && run.last() + 1 == next.first()
                && run.receiptAt(next.first()).equals(next.receipt())) {
            held.set(
                    held.size() - 1,
                    new Held(run.first(), next.last(), run.receipt(), run.deadlineNanos()));
        } else {
            held.add(next);
        }
    }

    /** The records that a consumer can get. */
    List<Held> held() {
        return held;
    }

    /** The receipts of the others. */
    List<Receipt> withoutOffsets() {
        return Held.receiptsOf(withoutOffsets);
    }

    List<AcquiredRecords> acquired() {
        return held.stream()
                .map(
                        run ->
                                new AcquiredRecords()
                                        .setFirstOffset(run.first())
                                        .setLastOffset(run.last())
                                        .setDeliveryCount(
                                                (short)
                                                        Math.min(
                                                                Short.MAX_VALUE,
                                                                run.receipt().deliveries())))
                .toList();
    }

    /** Encodes the {@link #held} records, of which there must be some, into an empty reply. */
    void encodeInto(FetchedRecords records, TopicMetadata partition) {
        long bytesMax = parts.stream().mapToLong(Part::bytesMax).sum();
        records.limit(
                (int) Math.min(Integer.MAX_VALUE, bytesMax),
                Long.MAX_VALUE,
                held.get(held.size() - 1).last() + 1);
        records.growTo(
                BATCH_HEADER_BYTES + parts.stream().mapToInt(part -> part.stored().limit()).sum());
        // The take has named the consumer's codecs.
        records.acceptBatches(EnumSet.allOf(BatchCodec.class), Integer.MAX_VALUE);
        records.useAppendTime(TopicSettings.usesAppendTime(partition.settings()));
        records.startBatch(0, Brokers.leaderEpoch(partition));
        for (Part part : parts) {
            WholeBatch batch = part.batch();
            boolean isAdded =
                    batch == null
                            ? records.offerStored(part.offset(), part.stored())
                            : records.offerBatch(part.offset(), TopicRecord.NO_TIME, batch)
                                    == Choice.TAKE;
            if (!isAdded) {

                throw new IllegalStateException(
                        "the records at offset %d did not fit their reply"
                                .formatted(part.offset()));
            }
        }
    }
}
