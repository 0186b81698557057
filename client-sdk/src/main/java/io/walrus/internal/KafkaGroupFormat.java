package io.walrus.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Partition;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The entries of the offsets topic. A change is a list of records that takes effect as a whole. It
 * spans one or more entries, and the first change of each segment is a snapshot of the whole state.
 *
 * <pre>
 * entry       u8 version (1), u8 1 in the last entry of a change and 0 in the others, records
 * record      u8 kind, bytes group, then by kind:
 *   1 offset      bytes topic, i32 partition, i64 topic id, i64 offset, i32 leader epoch,
 *                 bytes metadata, i64 commit time, i64 expiry time
 *   2 removed     bytes topic, i32 partition
 *   3 membership  bytes key, bytes value
 *   4 pending     i64 transaction, then as for kind 1
 *   5 ended       i64 transaction, u8 1 for a commit and 0 for an abort; the group is empty
 * bytes       i32 length (-1 for null), then the content; text is UTF-8
 * </pre>
 *
 * <p>Numbers are big-endian. A record may continue in the next entry of its change.
 *
 * <p>A config is stored as kind 3. Its key is an i16 of -1, where Kafka's keys have their type,
 * followed by its name. Version 0.2.0 drops such a record with a warning, whereas a new kind would
 * keep it from loading any offset of a restored backup. A group's creator is stored as kind 3 too,
 * with the key -2 and the user's name as its value.
 */
public final class KafkaGroupFormat {

    public static final int CHUNK_BYTES = 256 << 10;

    private static final byte VERSION = 1;
    private static final int HEADER_BYTES = 2;

    private static final byte OFFSET = 1;
    private static final byte REMOVED = 2;
    private static final byte MEMBERSHIP = 3;
    private static final byte PENDING = 4;
    private static final byte ENDED = 5;

    private static final short CONFIG_KEY = -1;
    private static final short CREATOR_KEY = -2;

    private KafkaGroupFormat() {}

    /** Returns the entries of one change. An empty change has one entry. */
    public static List<Buffer> encode(List<KafkaGroupRecord> change) {
        Buffer all = Buffer.buffer();
        change.forEach(record -> write(all, record));
        var entries = new ArrayList<Buffer>();
        int start = 0;
        do {
            int length = Math.min(CHUNK_BYTES, all.length() - start);
            entries.add(
                    Buffer.buffer(HEADER_BYTES + length)
                            .appendByte(VERSION)
                            .appendByte((byte) (start + length == all.length() ? 1 : 0))
                            .appendBuffer(all, start, length));
            start += length;
        } while (start < all.length());
        return entries;
    }

    private static void write(Buffer out, KafkaGroupRecord record) {
        if (record instanceof CommittedOffset commit) {
            writeText(out.appendByte(OFFSET), commit.group());
            writeOffset(out, commit);
        } else if (record instanceof KafkaGroupRecord.Pending pending) {
            writeText(out.appendByte(PENDING), pending.group());
            writeOffset(out.appendLong(pending.transaction()), pending.offset());
        } else if (record instanceof KafkaGroupRecord.Ended ended) {
            writeText(out.appendByte(ENDED), ended.group());
            out.appendLong(ended.transaction()).appendByte((byte) (ended.commits() ? 1 : 0));
        } else if (record instanceof KafkaGroupRecord.OffsetRemoved removed) {
            writeText(out.appendByte(REMOVED), removed.group());
            writePartition(out, removed.partition());
        } else if (record instanceof KafkaGroupRecord.Membership membership) {
            writeText(out.appendByte(MEMBERSHIP), membership.group());
            writeBytes(out, membership.key());
            writeBytes(out, membership.value());
        } else if (record instanceof KafkaGroupRecord.Config config) {
            writeText(out.appendByte(MEMBERSHIP), config.group());
            writeBytes(out, Buffer.buffer().appendShort(CONFIG_KEY).appendString(config.name()));
            writeBytes(out, config.value() == null ? null : Buffer.buffer(config.value()));
        } else if (record instanceof KafkaGroupRecord.Creator creator) {
            writeText(out.appendByte(MEMBERSHIP), creator.group());
            writeBytes(out, Buffer.buffer().appendShort(CREATOR_KEY));
            writeText(out, creator.user());
        }
    }

    private static void writeOffset(Buffer out, CommittedOffset commit) {
        writePartition(out, commit.partition());
        out.appendLong(commit.topicId())
                .appendLong(commit.offset())
                .appendInt(commit.leaderEpoch());
        writeText(out, commit.metadata());
        out.appendLong(commit.commitMillis()).appendLong(commit.expireMillis());
    }

    private static void writePartition(Buffer out, Partition partition) {
        writeText(out, partition.topic());
        out.appendInt(partition.index());
    }

    private static void writeText(Buffer out, String text) {
        byte[] bytes = text.getBytes(UTF_8);
        out.appendInt(bytes.length).appendBytes(bytes);
    }

    private static void writeBytes(Buffer out, @Nullable Buffer bytes) {
        if (bytes == null) {
            out.appendInt(-1);
        } else {
            out.appendInt(bytes.length()).appendBuffer(bytes);
        }
    }

    /** Reassembles the changes from the entries of one segment. */
    public static final class Reader {

        private Buffer unfinished = Buffer.buffer();

        public Reader() {}

        /**
         * Returns the change that this entry completes, if any.
         *
         * @throws IllegalArgumentException if the entry is not in this format
         */
        public Optional<List<KafkaGroupRecord>> add(Buffer entry) {
            if (entry.length() < HEADER_BYTES || entry.getByte(0) != VERSION) {
                throw new IllegalArgumentException(
                        "expected an entry of format version %d, got %s"
                                .formatted(
                                        VERSION,
                                        entry.length() < HEADER_BYTES
                                                ? entry.length() + " bytes"
                                                : "version " + entry.getUnsignedByte(0)));
            }
            unfinished.appendBuffer(entry, HEADER_BYTES, entry.length() - HEADER_BYTES);
            if (entry.getByte(1) == 0) {
                return Optional.empty();
            }
            byte[] change = unfinished.getBytes();
            unfinished = Buffer.buffer();
            return Optional.of(decode(ByteBuffer.wrap(change)));
        }
    }

    private static List<KafkaGroupRecord> decode(ByteBuffer in) {
        var change = new ArrayList<KafkaGroupRecord>();
        try {
            while (in.hasRemaining()) {
                change.add(read(in));
            }
        } catch (BufferUnderflowException truncated) {
            throw new IllegalArgumentException(
                    "a change ends in the middle of a record", truncated);
        }
        return change;
    }

    private static KafkaGroupRecord read(ByteBuffer in) {
        byte kind = in.get();
        String group = readText(in);
        return switch (kind) {
            case OFFSET -> readOffset(in, group);
            case PENDING -> new KafkaGroupRecord.Pending(in.getLong(), readOffset(in, group));
            case ENDED -> new KafkaGroupRecord.Ended(in.getLong(), in.get() != 0);
            case REMOVED ->
                    new KafkaGroupRecord.OffsetRemoved(
                            group, new Partition(readText(in), in.getInt()));
            case MEMBERSHIP -> {
                Buffer key = Buffer.buffer(readBytes(in, in.getInt()));
                int length = in.getInt();
                Buffer value = length == -1 ? null : Buffer.buffer(readBytes(in, length));
                if (value != null
                        && key.length() == Short.BYTES
                        && key.getShort(0) == CREATOR_KEY) {
                    yield new KafkaGroupRecord.Creator(group, value.toString());
                }
                yield key.length() >= Short.BYTES && key.getShort(0) == CONFIG_KEY
                        ? new KafkaGroupRecord.Config(
                                group,
                                key.getString(Short.BYTES, key.length()),
                                value == null ? null : value.toString())
                        : new KafkaGroupRecord.Membership(group, key, value);
            }
            default ->
                    throw new IllegalArgumentException(
                            "expected a record of kind 1 to 5, got " + kind);
        };
    }

    private static CommittedOffset readOffset(ByteBuffer in, String group) {
        return new CommittedOffset(
                group,
                new Partition(readText(in), in.getInt()),
                in.getLong(),
                in.getLong(),
                in.getInt(),
                readText(in),
                in.getLong(),
                in.getLong());
    }

    private static String readText(ByteBuffer in) {
        return new String(readBytes(in, in.getInt()), UTF_8);
    }

    private static byte[] readBytes(ByteBuffer in, int length) {
        if (length < 0 || length > in.remaining()) {
            throw new BufferUnderflowException();
        }
        var bytes = new byte[length];
        in.get(bytes);
        return bytes;
    }
}
