package io.walrus.node.storage.producer;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.ProducerCheckpoint;
import io.walrus.node.storage.format.VarBytes;
import io.walrus.node.storage.producer.ProducerHistory.Producer;
import io.walrus.node.storage.producer.ProducerHistory.Run;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The encoding of a {@link ProducerHistory}, in a topic's producer checkpoint and in the reply to
 * PRODS. Every field is an unsigned LEB128 number of up to 63 bits.
 *
 * <pre>
 * version (1) | has forgotten (0 or 1) | lost segment | n | n unread segments | producers
 * producer:     id | seen, in milliseconds since 1970 | forgotten end | n | n runs
 * run:          gap | count | segment | offset
 * </pre>
 *
 * The producers fill the remaining bytes, the most recent one first. A run's first sequence number
 * is its gap plus the end of the previous run, or plus the forgotten end for the first run.
 *
 * <p>A run is a range of consecutive sequence numbers at consecutive offsets. A producer counts as
 * seen at the greatest possible time until a node with a confirmed clock dates it. In the history
 * of a single segment, that field is 1 for a Kafka producer and otherwise 0.
 */
public final class ProducerHistoryFormat {

    private static final int VERSION = 1;
    private static final int NUMBER_BYTES_MAX = 9;
    private static final int HEAD_BYTES_MAX = (4 + ProducerHistory.UNREAD_MAX) * NUMBER_BYTES_MAX;

    /** The space for runs beyond each producer's last five; enough for 8,192 of them. */
    private static final int EXTRA_BYTES_MAX = 64 << 10;

    private static final Comparator<Map.Entry<Long, Producer>> NEWEST_FIRST =
            Comparator.<Map.Entry<Long, Producer>>comparingInt(
                            one -> one.getValue().last().segment())
                    .thenComparingLong(one -> one.getValue().last().offset())
                    .reversed();

    private ProducerHistoryFormat() {}

    /**
     * Encodes as much as fits a checkpoint. Older runs are left out first, and then the producers
     * that have been idle the longest.
     */
    public static byte[] encode(ProducerHistory history) {
        return encode(history, EXTRA_BYTES_MAX);
    }

    /** Likewise, with at most this space for the runs beyond each producer's last five. */
    public static byte[] encode(ProducerHistory history, long extraBytesMax) {
        List<Map.Entry<Long, Producer>> all =
                history.producers().entrySet().stream().sorted(NEWEST_FIRST).toList();
        int free = ProducerCheckpoint.BYTES_MAX - HEAD_BYTES_MAX;
        int kept = 0;
        for (Map.Entry<Long, Producer> one : all) {
            int bytes = bytesOf(one.getKey(), one.getValue().keeping(ProducerHistory.RUNS_MIN));
            if (bytes > free) {
                break;
            }
            free -= bytes;
            kept++;
        }
        var out = Buffer.buffer();
        write(
                out,
                VERSION,
                history.hasForgotten() || kept < all.size() ? 1 : 0,
                history.lostSegment(),
                history.unread().size());
        history.unread().forEach(segment -> write(out, segment));
        int extra = (int) Math.min(Math.min(free, EXTRA_BYTES_MAX), extraBytesMax);
        for (Map.Entry<Long, Producer> one : all.subList(0, kept)) {
            extra -= writeWithin(out, one.getKey(), one.getValue(), extra);
        }
        return out.getBytes();
    }

    /** Writes a producer's last five runs and as many more as fit; returns the extra bytes used. */
    private static int writeWithin(Buffer out, long id, Producer producer, int extraBytesMax) {
        int least = bytesOf(id, producer.keeping(ProducerHistory.RUNS_MIN));
        Producer kept = producer;
        while (bytesOf(id, kept) - least > extraBytesMax) {
            kept = kept.keeping(Math.max(ProducerHistory.RUNS_MIN, kept.runs().size() / 2));
        }
        int start = out.length();
        write(out, id, kept);
        return out.length() - start - least;
    }

    private static int bytesOf(long id, Producer producer) {
        var out = Buffer.buffer();
        write(out, id, producer);
        return out.length();
    }

    private static void write(Buffer out, long id, Producer producer) {
        write(out, id, producer.seenMillis(), producer.forgottenEnd(), producer.runs().size());
        long end = producer.forgottenEnd();
        for (Run run : producer.runs()) {
            write(out, run.sequence() - end, run.count(), run.segment(), run.offset());
            end = run.end();
        }
    }

    private static void write(Buffer out, long... numbers) {
        for (long number : numbers) {
            VarBytes.append(out, number);
        }
    }

    /**
     * Decodes a history.
     *
     * @throws IllegalArgumentException if the bytes are not one
     */
    public static ProducerHistory decode(byte[] bytes) {
        var in = new VarBytes.Reader(Buffer.buffer(bytes));
        ProducerHistory head = head(in);
        var producers = new HashMap<Long, Producer>();
        while (!in.isAtEnd()) {
            producers.put(number(in), producer(in));
        }
        return head.withOnly(producers);
    }

    /** Decodes everything but the producers. */
    static ProducerHistory decodeHead(byte[] bytes) {
        return head(new VarBytes.Reader(Buffer.buffer(bytes)));
    }

    /** Returns the position of each producer for {@link #producerAt}, in the order of their ids. */
    static Map<Long, Integer> index(byte[] bytes) {
        var in = new VarBytes.Reader(Buffer.buffer(bytes));
        head(in);
        var positions = new TreeMap<Long, Integer>();
        while (!in.isAtEnd()) {
            positions.put(number(in), in.position());
            producer(in);
        }
        return positions;
    }

    static Producer producerAt(Buffer bytes, int position) {
        return producer(new VarBytes.Reader(bytes.slice(position, bytes.length())));
    }

    private static ProducerHistory head(VarBytes.Reader in) {
        long version = number(in);
        if (version != VERSION) {
            throw malformed("expected version " + VERSION + ", found " + version);
        }
        boolean hasForgotten = number(in) != 0;
        int lostSegment = integer(in);
        var unread = new ArrayList<Integer>();
        for (int left = integer(in); left > 0; left--) {
            unread.add(integer(in));
        }
        return new ProducerHistory(Map.of(), hasForgotten, lostSegment, unread);
    }

    private static Producer producer(VarBytes.Reader in) {
        long seenMillis = number(in);
        long forgottenEnd = number(in);
        var runs = new ArrayList<Run>();
        long end = forgottenEnd;
        for (int left = integer(in); left > 0; left--) {
            var run = new Run(end + number(in), integer(in), integer(in), number(in));
            runs.add(run);
            end = run.end();
        }
        if (runs.isEmpty()) {
            throw malformed("the producer before byte " + in.position() + " has no entries");
        }
        return new Producer(seenMillis, forgottenEnd, runs);
    }

    private static int integer(VarBytes.Reader in) {
        long number = number(in);
        if (number > Integer.MAX_VALUE) {
            throw malformed(
                    "expected a number below 2^31 before byte "
                            + in.position()
                            + ", found "
                            + number);
        }
        return (int) number;
    }

    private static long number(VarBytes.Reader in) {
        int start = in.position();
        try {
            long number = in.number();
            if (in.position() - start <= NUMBER_BYTES_MAX) {
                return number;
            }
        } catch (IndexOutOfBoundsException ended) {
            throw malformed("the number at byte " + start + " is incomplete");
        }
        throw malformed("the number at byte " + start + " has more than 63 bits");
    }

    private static IllegalArgumentException malformed(String why) {
        return new IllegalArgumentException("cannot decode the producers of a topic: " + why);
    }
}
