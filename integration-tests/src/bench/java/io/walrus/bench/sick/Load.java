package io.walrus.bench.sick;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends numbered entries on a fixed schedule, and records when each reaches each stage. There are
 * three clients, numbered like the node that they list first, and each has three partitions.
 *
 * <p>An entry is late unless it is acknowledged and has reached every consumer within the bound.
 * Service is normal from the moment after which no late entry was sent.
 */
final class Load implements AutoCloseable {
    static final int PARTITIONS = 3;

    private static final Logger LOG = LoggerFactory.getLogger(Load.class);
    private static final String APPEND = "append";
    private static final int CLIENTS = FaultyHosts.NODES.size();

    private static final int PAYLOAD_BYTES = 4_000;

    interface Producer {
        CompletionStage<?> send(int client, int partition, String payload);
    }

    final String name;
    private final String trial;
    private final long boundNanos;
    private final Map<String, Map<Integer, Long>> nanosByStage = new ConcurrentSkipListMap<>();
    private final Consumer<String> acknowledged = stage(APPEND);
    private final ScheduledExecutorService sender = Executors.newSingleThreadScheduledExecutor();
    private final AtomicInteger sent = new AtomicInteger();
    private @Nullable Producer producer;
    private long startNanos;
    private long intervalNanos;
    private int judged;
    private int late;
    private int lastLate = -1;

    Load(String name, String trial, Duration bound) {
        this.name = name;
        this.trial = trial;
        this.boundNanos = bound.toNanos();
    }

    /** Declares a stage that every entry must reach, and returns the receiver of its payloads. */
    Consumer<String> stage(String stage) {
        var nanos = nanosByStage.computeIfAbsent(stage, absent -> new ConcurrentHashMap<>());
        return payload -> nanos.putIfAbsent(number(payload), System.nanoTime());
    }

    void setProducer(Producer producer) {
        this.producer = producer;
    }

    void start(double entriesPerSecond) {
        intervalNanos = (long) (1e9 / entriesPerSecond);
        startNanos = System.nanoTime();
        var _ = sender.scheduleAtFixedRate(this::send, 0, intervalNanos, TimeUnit.NANOSECONDS);
    }

    private void send() {
        int entry = sent.getAndIncrement();
        String payload = payload(entry);
        try {
            requireNonNull(producer)
                    .send(client(entry), partition(entry), payload)
                    .thenRun(() -> acknowledged.accept(payload))
                    .exceptionally(
                            failure -> {
                                logFailure("entry " + entry, failure);
                                return null;
                            });
        } catch (RuntimeException refused) {
            logFailure("entry " + entry, refused);
        }
    }

    /** The entry's number is followed by random text. */
    private static String payload(int entry) {
        byte[] noise = new byte[PAYLOAD_BYTES * 3 / 4];
        ThreadLocalRandom.current().nextBytes(noise);
        return (entry + " " + Base64.getEncoder().encodeToString(noise))
                .substring(0, PAYLOAD_BYTES);
    }

    private static int number(String payload) {
        return Integer.parseInt(payload, 0, payload.indexOf(' '), 10);
    }

    void logFailure(String what, Throwable failure) {
        LOG.warn("{}, {}, {}: {}", trial, name, what, failure.toString());
    }

    /** Goes by the schedule, so an entry that a blocked producer has not yet sent is late too. */
    long normalSinceNanos() {
        judgeDueEntries();
        return dueNanos(lastLate + 1);
    }

    /** Returns how many entries have been late since the previous call. */
    int takeLateCount() {
        judgeDueEntries();
        int count = late;
        late = 0;
        return count;
    }

    private void judgeDueEntries() {
        for (long now = System.nanoTime(); now - dueNanos(judged) > boundNanos; judged++) {
            if (isLate(judged)) {
                late++;
                lastLate = judged;
            }
        }
    }

    private boolean isLate(int entry) {
        return nanosByStage.values().stream()
                .map(stage -> stage.get(entry))
                .anyMatch(nanos -> nanos == null || nanos - dueNanos(entry) > boundNanos);
    }

    /** Describes each stage that some acknowledged entries have not reached. */
    List<String> missing() {
        List<String> missing = new ArrayList<>();
        for (var stage : nanosByStage.entrySet()) {
            var entries = new TreeSet<>(requireNonNull(nanosByStage.get(APPEND)).keySet());
            entries.removeAll(stage.getValue().keySet());
            if (!entries.isEmpty()) {
                missing.add(
                        "%s: the %s lacks %s acknowledged entries, starting with entry %s"
                                .formatted(name, stage.getKey(), entries.size(), entries.first()));
            }
        }
        return missing;
    }

    /**
     * Writes when each entry was sent, relative to the fault, and its latencies in milliseconds.
     */
    void writeTimeline(Path dir, long faultNanos) throws IOException {
        var text = new StringBuilder("entry\tclient\tpartition\tsent\t");
        text.append(String.join("\t", nanosByStage.keySet())).append('\n');
        for (int entry = 0; entry < sent.get(); entry++) {
            text.append(entry + "\t" + client(entry) + "\t" + partition(entry) + "\t");
            text.append((dueNanos(entry) - faultNanos) / 1_000_000);
            for (Map<Integer, Long> stage : nanosByStage.values()) {
                Long nanos = stage.get(entry);
                text.append(nanos == null ? "\t-" : "\t" + (nanos - dueNanos(entry)) / 1_000_000);
            }
            text.append('\n');
        }
        Files.writeString(
                dir.resolve(name.toLowerCase(Locale.ROOT).replaceAll("\\W+", "-") + ".tsv"), text);
    }

    /** Stops sending, but continues to record. */
    @Override
    public void close() {
        sender.shutdownNow();
    }

    private long dueNanos(int entry) {
        return startNanos + entry * intervalNanos;
    }

    private static int client(int entry) {
        return entry % CLIENTS + 1;
    }

    private static int partition(int entry) {
        return entry / CLIENTS % PARTITIONS;
    }
}
