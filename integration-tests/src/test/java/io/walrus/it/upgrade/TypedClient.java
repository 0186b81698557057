package io.walrus.it.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.it.upgrade.TypedProgram.Event;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;

/**
 * Runs a {@link TypedProgram} with the client of one version, and checks what it reports. It has a
 * process of its own, because nothing else can end an event loop that spins.
 */
final class TypedClient implements AutoCloseable {
    static final int PARTITIONS = 3;

    /** Far longer than a failover, so an append that times out is a fault. */
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(60);

    private static final Duration WAIT = CALL_TIMEOUT.plusSeconds(30);

    private record Key(String topic, String key) {}

    private record Stored(int partition, String value) {}

    private final String name;
    private final List<Key> keys = new ArrayList<>();
    private final Process process;

    // The lock of this object guards what the program has reported.
    private final Map<Event, Map<Key, List<Stored>>> reported = new EnumMap<>(Event.class);
    private final List<String> faults = new ArrayList<>();
    private boolean isIdle;

    /** Returns the topics that a client with this name needs, each with the program's group. */
    static List<String> topicsOf(String name) {
        return List.of(name + "-orders", name + "-refunds");
    }

    TypedClient(String name, Path jar, String addresses, String token) throws IOException {
        this.name = name;
        for (String topic : topicsOf(name)) {
            TypedProgram.KEYS.forEach(key -> keys.add(new Key(topic, key)));
        }
        this.process =
                ClientProcess.start(
                        jar,
                        TypedProgram.class,
                        addresses,
                        String.join(",", topicsOf(name)),
                        Long.toString(CALL_TIMEOUT.toMillis()),
                        token);
        var reader = new Thread(this::read, "typed-" + name);
        reader.setDaemon(true);
        reader.start();
    }

    private void read() {
        try {
            process.inputReader().lines().forEach(this::onLine);
            onFault("the program has ended");
        } catch (UncheckedIOException closed) {
            onFault("the program's output is unreadable: " + closed);
        }
    }

    private synchronized void onLine(String line) {
        String[] words = line.split(" ", -1);
        if (Stream.of(Event.values()).noneMatch(event -> event.name().equals(words[0]))) {
            System.err.println(name + " client: " + line);
            return;
        }
        Event event = Event.valueOf(words[0]);
        switch (event) {
            case FAULT -> onFault(line);
            case IDLE -> isIdle = true;
            default ->
                    records(event, new Key(words[1], words[2]))
                            .add(new Stored(Integer.parseInt(words[3]), words[4]));
        }
    }

    /** A spinning program would starve the nodes until the test's next check. */
    private synchronized void onFault(String line) {
        faults.add(line);
        process.destroyForcibly();
    }

    private synchronized List<Stored> records(Event event, Key key) {
        return reported.computeIfAbsent(event, first -> new HashMap<>())
                .computeIfAbsent(key, first -> new ArrayList<>());
    }

    /** Waits until each key has a new record that is acknowledged, read and processed. */
    void awaitProgress() {
        var before = new HashMap<Key, Integer>();
        synchronized (this) {
            keys.forEach(key -> before.put(key, records(Event.ACKNOWLEDGED, key).size()));
        }
        eventually(() -> before.forEach(this::checkHasPassed));
    }

    private synchronized void checkHasPassed(Key key, int index) {
        List<Stored> acknowledged = records(Event.ACKNOWLEDGED, key);
        assertThat(acknowledged).as("appends of %s", key).hasSizeGreaterThan(index);
        for (Event event : List.of(Event.READ, Event.WORKED)) {
            assertThat(records(event, key))
                    .as("%s %s", event, key)
                    .contains(acknowledged.get(index));
        }
    }

    /**
     * Stops appending, and checks that exactly the acknowledged records were read, processed and
     * stored, in the order of each key.
     *
     * @param storedValues reads a topic again from its start
     */
    void finishAndCheck(Function<String, List<String>> storedValues) throws IOException {
        process.getOutputStream().write('\n');
        process.getOutputStream().flush();
        eventually(this::checkEverythingHasArrived);
        for (String topic : topicsOf(name)) {
            checkStored(topic, storedValues.apply(topic));
        }
    }

    private synchronized void checkEverythingHasArrived() {
        assertThat(isIdle).as("every append has ended").isTrue();
        for (Key key : keys) {
            List<Stored> acknowledged = records(Event.ACKNOWLEDGED, key);
            assertThat(records(Event.READ, key)).as("read of %s", key).isEqualTo(acknowledged);
            assertThat(withoutRedeliveries(records(Event.WORKED, key)))
                    .as("processed of %s", key)
                    .isEqualTo(acknowledged);
        }
    }

    /** A group that is ordered by key may repeat only a key's latest record. */
    private static List<Stored> withoutRedeliveries(List<Stored> delivered) {
        var first = new ArrayList<Stored>();
        for (Stored next : delivered) {
            if (first.isEmpty() || !first.get(first.size() - 1).equals(next)) {
                first.add(next);
            }
        }
        return first;
    }

    private synchronized void checkStored(String topic, List<String> values) {
        List<Stored> acknowledged =
                TypedProgram.KEYS.stream()
                        .flatMap(key -> records(Event.ACKNOWLEDGED, new Key(topic, key)).stream())
                        .toList();
        assertThat(acknowledged.stream().map(Stored::partition).distinct()).hasSize(PARTITIONS);
        assertThat(values)
                .as("values in %s", topic)
                .containsExactlyInAnyOrderElementsOf(
                        acknowledged.stream().map(Stored::value).toList());
    }

    private void eventually(ThrowingRunnable check) {
        Awaitility.await(name + " client")
                .atMost(WAIT)
                .pollDelay(Duration.ZERO)
                .failFast(this::checkNoFault)
                .untilAsserted(check);
    }

    private synchronized void checkNoFault() {
        assertThat(faults).as("faults of the %s client", name).isEmpty();
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }
}
