package io.walrus.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.Entry;
import io.walrus.client.EntryBatch;
import io.walrus.client.Place;
import io.walrus.client.TakeOptions;
import io.walrus.client.TakenEntry;
import io.walrus.client.TopicGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.WalrusClient;
import io.walrus.protocol.Retention;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;

/**
 * A writer, a reader and a worker of one topic, which check every entry. Each of the three steps is
 * called by one thread at a time; the lock guards the sets of entry numbers.
 */
final class TopicLoad {

    private static final long KEPT_BYTES = 6 << 20;
    private static final int GIVEN_BACK_ONE_IN = 7;
    private static final int READS_PER_COMMIT = 5;
    private static final String CURSOR = "soak";

    private final WalrusClient client;
    private final String topic;
    private final TopicGroup group;
    private final int entriesPerAppend;
    private final IntUnaryOperator entryBytes;

    private final BitSet acknowledged = new BitSet();
    private final BitSet read = new BitSet();
    private final BitSet handled = new BitSet();
    private final BitSet done = new BitSet();
    private int nextNumber;
    private int reads;
    private Place place = Place.FIRST;

    /**
     * Creates the topic. Its retention keeps unread entries, so that none may ever be missed.
     *
     * @param entryBytes the size of the entry with a number
     */
    TopicLoad(
            WalrusClient client, String topic, int entriesPerAppend, IntUnaryOperator entryBytes) {
        this.client = client;
        this.topic = topic;
        this.group = client.group(topic, "workers");
        this.entriesPerAppend = entriesPerAppend;
        this.entryBytes = entryBytes;
        client.register(topic).await();
        client.commit(topic, CURSOR, Place.FIRST).await();
        group.create(new TopicGroupOptions().setStart(Place.FIRST).setDeliveriesMax(0)).await();
        client.setRetention(topic, new Retention(0, KEPT_BYTES, 0, true)).await();
    }

    /** The numbers of an append that fails are not used again, since it may have been stored. */
    void write() {
        int first = nextNumber;
        nextNumber += entriesPerAppend;
        client.appendBatch(
                        topic, IntStream.range(first, nextNumber).mapToObj(this::payload).toList())
                .await();
        synchronized (this) {
            acknowledged.set(first, nextNumber);
        }
    }

    void read() {
        EntryBatch batch = client.read(topic, place, 4 << 20).await();
        for (Entry entry : batch.entries()) {
            int number = checkedNumber(entry.payload());
            synchronized (this) {
                assertThat(number)
                        .as("entries of %s are read once, in order", topic)
                        .isGreaterThanOrEqualTo(read.length());
                read.set(number);
            }
        }
        place = batch.next();
        if (++reads % READS_PER_COMMIT == 0) {
            client.commit(topic, CURSOR, place).await();
        }
    }

    void work() {
        var finished = new ArrayList<TakenEntry>();
        var givenBack = new ArrayList<TakenEntry>();
        var options =
                new TakeOptions()
                        .setEntriesMax(500)
                        .setBytesMax(4 << 20)
                        .setHoldMillis(10_000)
                        .setWaitMillis(500);
        for (TakenEntry entry : group.take(options).await()) {
            int number = checkedNumber(entry.payload());
            assertThat(isDone(number))
                    .as("entry %d of %s is redelivered after its ACK", number, topic)
                    .isFalse();
            boolean isGivenBack = number % GIVEN_BACK_ONE_IN == 0 && entry.deliveries() == 1;
            (isGivenBack ? givenBack : finished).add(entry);
        }
        if (!finished.isEmpty()) {
            acknowledge(finished);
        }
        if (!givenBack.isEmpty()) {
            group.giveBack(givenBack, 100, "the soak test gives it back").await();
        }
    }

    /** The work counts as handled even if the reply to its ACK is lost. */
    private void acknowledge(List<TakenEntry> entries) {
        var numbers = new BitSet();
        entries.forEach(entry -> numbers.set(entry.payload().getInt(0)));
        synchronized (this) {
            handled.or(numbers);
        }
        group.acknowledge(entries).await();
        synchronized (this) {
            done.or(numbers);
        }
    }

    private synchronized boolean isDone(int number) {
        return done.get(number);
    }

    /** How many entries were written, read and worked on so far, by the name of the activity. */
    synchronized Map<String, Integer> progress() {
        return Map.of(
                "writing " + topic, acknowledged.cardinality(),
                "reading " + topic, read.cardinality(),
                "working on " + topic, done.cardinality());
    }

    synchronized void assertAllDelivered() {
        assertThat(missingFrom(read))
                .as("acknowledged entries of %s that were not read", topic)
                .isEmpty();
        assertThat(missingFrom(handled))
                .as("acknowledged entries of %s that no worker got", topic)
                .isEmpty();
    }

    private int[] missingFrom(BitSet delivered) {
        return acknowledged.stream().filter(number -> !delivered.get(number)).limit(20).toArray();
    }

    private int checkedNumber(Buffer payload) {
        int number = payload.getInt(0);
        assertThat(Arrays.mismatch(payload.getBytes(), payload(number).getBytes()))
                .as("first wrong byte in entry %d of %s", number, topic)
                .isEqualTo(-1);
        return number;
    }

    private Buffer payload(int number) {
        var bytes = new byte[entryBytes.applyAsInt(number)];
        new SplittableRandom(number).nextBytes(bytes);
        return Buffer.buffer(bytes).setInt(0, number);
    }
}
