package io.walrus.it.cluster;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.KeyedEntry;
import io.walrus.it.history.HistoryRecorder;
import io.walrus.it.history.HistoryRecorder.GetCall;
import io.walrus.it.history.HistoryRecorder.PutCall;
import io.walrus.it.history.Operation.PlacedValue;
import io.walrus.it.history.Place;
import io.walrus.it.process.Wire;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Clients that put and get at any node and record their requests and replies.
 *
 * <p>Each client is a thread with one request under way; it changes its node now and then and
 * whenever a connection breaks.
 */
public final class RecordedClients implements AutoCloseable {

    private static final int REPLY_MILLIS_MAX = 15_000;
    private static final int REQUESTS_PER_NODE = 200;
    private static final long PAUSE_NANOS = 2_000_000;
    private static final int FETCHES_AT_ONCE = 100;

    /** A scan reads this far past the count of a sealed segment, where it must find nothing. */
    private static final int FETCHES_PAST_SEAL = 5;

    /** Those of one topic share the steps of its cursor. */
    private static final int LAST_READERS = 10;

    private static final Executor THREADS = task -> new Thread(task, "last-reader").start();
    private static final long LOOK_NANOS_MAX = 90_000_000_000L;
    private static final Pattern CODE = Pattern.compile("ERR (\\w+).*", Pattern.DOTALL);
    private static final Pattern SEALED = Pattern.compile("\"(\\d+)\":(\\d+)");

    private final FaultyCluster cluster;
    private final HistoryRecorder recorder;
    private final List<String> topics;
    private final int keys;
    private final AtomicInteger clients = new AtomicInteger();
    private final AtomicInteger values = new AtomicInteger();
    private final AtomicLong failures = new AtomicLong();
    private final AtomicBoolean ended = new AtomicBoolean();
    private final List<Thread> threads = new ArrayList<>();

    /** Their values have no keys. */
    public RecordedClients(FaultyCluster cluster, HistoryRecorder recorder, List<String> topics) {
        this(cluster, recorder, topics, 0);
    }

    /**
     * @param keys how many keys their values have among them; 0 for values without one
     */
    public RecordedClients(
            FaultyCluster cluster, HistoryRecorder recorder, List<String> topics, int keys) {
        this.cluster = cluster;
        this.recorder = recorder;
        this.topics = topics;
        this.keys = keys;
    }

    public void start(int writers, int readers, long seed) {
        start(writers, readers, seed, PAUSE_NANOS);
    }

    /** Starts clients that pause for the given time after each request. */
    public void start(int writers, int readers, long seed, long pauseNanos) {
        for (int i = 0; i < writers + readers; i++) {
            var random = new Random(seed * 31 + i);
            boolean writes = i < writers;
            var thread =
                    new Thread(
                            () -> run(random, writes, pauseNanos),
                            (writes ? "writer-" : "reader-") + i);
            thread.setDaemon(true);
            threads.add(thread);
            thread.start();
        }
    }

    private void run(Random random, boolean writes, long pauseNanos) {
        int client = clients.incrementAndGet();
        while (!ended.get()) {
            List<Integer> ids = cluster.ids();
            int node = ids.get(random.nextInt(ids.size()));
            try (var wire =
                    new Wire(cluster.clientPort(node), REPLY_MILLIS_MAX)
                            .loggedIn(cluster.token())) {
                for (int i = 0; i < REQUESTS_PER_NODE && !ended.get(); i++) {
                    String topic = topics.get(random.nextInt(topics.size()));
                    if (writes) {
                        put(wire, client, node, topic, random.nextBoolean());
                    } else {
                        get(wire, client, node, topic);
                    }
                    LockSupport.parkNanos(pauseNanos);
                }
            } catch (IOException broken) {
                LockSupport.parkNanos(10 * PAUSE_NANOS);
            }
        }
    }

    /** True if it was acknowledged; the connection is of no use after an exception. */
    boolean put(Wire wire, int client, int node, String topic, boolean asksPlace)
            throws IOException {
        String value = newValue();
        PutCall call = recorder.put(client, node, topic, value);
        String reply;
        try {
            reply = wire.ask((asksPlace ? "APPEND " : "PUT ") + topic + " " + value);
        } catch (IOException broken) {
            failures.incrementAndGet();
            call.unknown(broken.toString());
            throw broken;
        }
        if (reply.equals("OK")) {
            call.acked();
        } else if (reply.startsWith("OK ")) {
            String[] words = reply.split(" ");
            call.ackedAt(new Place(Long.parseLong(words[1]), Long.parseLong(words[2])));
        } else if (mayHaveHappened(reply)) {
            failures.incrementAndGet();
            call.unknown(reply);
        } else {
            failures.incrementAndGet();
            call.refused(reply);
        }
        return reply.startsWith("OK");
    }

    /** True if there was an entry or certainly none. */
    boolean get(Wire wire, int client, int node, String topic) throws IOException {
        return !take(wire, client, node, topic).startsWith("ERR");
    }

    private String take(Wire wire, int client, int node, String topic) throws IOException {
        GetCall call = recorder.get(client, node, topic);
        String reply;
        try {
            reply = wire.ask("GET " + topic);
        } catch (IOException broken) {
            failures.incrementAndGet();
            call.unknown(broken.toString());
            throw broken;
        }
        if (reply.startsWith("OK ")) {
            call.delivered(reply.substring("OK ".length()));
        } else if (reply.equals("EMPTY")) {
            call.empty();
        } else if (mayHaveHappened(reply)) {
            failures.incrementAndGet();
            call.unknown(reply);
        } else {
            failures.incrementAndGet();
            call.refused(reply);
        }
        return reply;
    }

    /** How many calls of all clients were refused, or may not have happened, so far. */
    long failures() {
        return failures.get();
    }

    private static boolean mayHaveHappened(String reply) {
        Matcher code = CODE.matcher(reply);
        return !code.matches()
                || code.group(1).equals("UNKNOWN")
                || code.group(1).equals("INTERNAL");
    }

    /** A value that no other append has; one line if it has no key. */
    public String newValue() {
        int number = values.incrementAndGet();
        String value = "v" + number;
        return keys == 0
                ? value
                : new KeyedEntry("k" + number % keys, Buffer.buffer(value)).write().toString();
    }

    /** A client for the test's own thread. */
    public int newClient() {
        return clients.incrementAndGet();
    }

    /** Takes what is left at the shared cursors, then walks all topics through each node. */
    public void finish() throws IOException {
        int node = cluster.ids().get(0);
        CompletableFuture.allOf(
                        topics.stream()
                                .flatMap(topic -> Stream.generate(() -> topic).limit(LAST_READERS))
                                .map(
                                        topic ->
                                                CompletableFuture.runAsync(
                                                        () -> drain(node, topic), THREADS))
                                .toArray(CompletableFuture[]::new))
                .join();
        int client = newClient();
        for (int id : cluster.ids()) {
            for (String topic : topics) {
                look(client, id, topic);
            }
        }
    }

    private void drain(int node, String topic) {
        int client = newClient();
        try (var wire =
                new Wire(cluster.clientPort(node), REPLY_MILLIS_MAX).loggedIn(cluster.token())) {
            String reply;
            do {
                reply = take(wire, client, node, topic);
            } while (reply.startsWith("OK "));
        } catch (IOException broken) {
            throw new UncheckedIOException(broken);
        }
    }

    /** On a busy machine a read may be refused in time, and is tried again as its code says. */
    private void look(int client, int node, String topic) throws IOException {
        long endNanos = System.nanoTime() + LOOK_NANOS_MAX;
        while (true) {
            try {
                lookOnce(client, node, topic);
                return;
            } catch (IOException refused) {
                if (System.nanoTime() - endNanos > 0) {
                    throw refused;
                }
                LockSupport.parkNanos(100 * PAUSE_NANOS);
            }
        }
    }

    private void lookOnce(int client, int node, String topic) throws IOException {
        try (var wire =
                new Wire(cluster.clientPort(node), REPLY_MILLIS_MAX).loggedIn(cluster.token())) {
            HistoryRecorder.StateCall state = recorder.state(client, node, topic);
            Map<Long, Long> sealed = sealedOf(wire.ask("STATE " + topic));
            state.sealed(sealed);
            HistoryRecorder.ScanCall scan = recorder.scan(client, node, topic);
            scan.saw(walk(wire, topic, sealed));
        }
    }

    private static Map<Long, Long> sealedOf(String json) {
        var counts = new HashMap<Long, Long>();
        int from = json.indexOf("\"sealed_segments\":{");
        Matcher pairs = SEALED.matcher(json.substring(from, json.indexOf('}', from)));
        while (pairs.find()) {
            counts.put(Long.parseLong(pairs.group(1)), Long.parseLong(pairs.group(2)));
        }
        return counts;
    }

    private static List<PlacedValue> walk(Wire wire, String topic, Map<Long, Long> sealed)
            throws IOException {
        var entries = new ArrayList<PlacedValue>();
        for (long segment = 1; ; segment++) {
            long offset = 0;
            boolean isEnd = false;
            while (!isEnd) {
                int fetches = batchSize(sealed, segment, offset);
                for (int i = 0; i < fetches; i++) {
                    wire.send("FETCH " + topic + " " + segment + " " + (offset + i));
                }
                for (int i = 0; i < fetches; i++) {
                    String reply = wire.receive();
                    if (reply.startsWith("ERR NO_SEGMENT")) {
                        skip(wire, fetches - i - 1);
                        return entries;
                    }
                    isEnd |= !reply.startsWith("OK ");
                    if (!isEnd) {
                        String value = reply.substring(reply.lastIndexOf(' ') + 1);
                        entries.add(new PlacedValue(new Place(segment, offset + i), value));
                    } else if (!reply.equals("EMPTY")) {
                        throw new IOException(
                                topic + " " + segment + "/" + (offset + i) + ": " + reply);
                    }
                }
                offset += fetches;
            }
        }
    }

    /** The sealed count only sizes the batch. The scan continues until a FETCH finds nothing. */
    private static int batchSize(Map<Long, Long> sealed, long segment, long offset) {
        Long count = sealed.get(segment);
        return count == null || count < offset
                ? FETCHES_AT_ONCE
                : (int) Math.min(FETCHES_AT_ONCE, count - offset + FETCHES_PAST_SEAL);
    }

    private static void skip(Wire wire, int replies) throws IOException {
        for (int i = 0; i < replies; i++) {
            wire.receive();
        }
    }

    /** Ends all clients, after the request that each has under way. */
    public void end() {
        ended.set(true);
        for (Thread thread : threads) {
            try {
                thread.join(2L * REPLY_MILLIS_MAX);
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    @Override
    public void close() {
        end();
    }
}
