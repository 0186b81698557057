package io.walrus.it.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.it.history.History;
import io.walrus.it.history.HistoryRecorder;
import io.walrus.it.history.HistoryRecorder.PutCall;
import io.walrus.it.history.Operation;
import io.walrus.it.history.Place;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * The client library of the released version, in a process of its own: it appends a value now and
 * then for as long as the test lasts, whatever the nodes run.
 */
final class ReleasedWriter implements AutoCloseable {

    /**
     * A busy machine may store less than the writer offers, and a growing backlog would time out.
     */
    private static final int IN_FLIGHT_MAX = 32;

    private final HistoryRecorder recorder;
    private final int client;
    private final String topic;
    private final Supplier<String> values;
    private final long pauseNanos;
    private final int timeoutMillis;
    private final Process process;
    private final Map<String, PutCall> calls = new ConcurrentHashMap<>();
    private final Set<String> refused = ConcurrentHashMap.newKeySet();
    private final Queue<String> unknown = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean ended = new AtomicBoolean();
    private final Thread writer = new Thread(this::write, "released-writer");
    private final Thread reader = new Thread(this::read, "released-answers");

    ReleasedWriter(
            Path jar,
            String addresses,
            String token,
            HistoryRecorder recorder,
            int client,
            String topic,
            Supplier<String> values,
            long pauseNanos,
            int timeoutMillis)
            throws IOException {
        this.recorder = recorder;
        this.client = client;
        this.topic = topic;
        this.values = values;
        this.pauseNanos = pauseNanos;
        this.timeoutMillis = timeoutMillis;
        this.process =
                ClientProcess.start(
                        jar,
                        LineAppender.class,
                        addresses,
                        topic,
                        Integer.toString(timeoutMillis),
                        token);
        writer.setDaemon(true);
        writer.start();
        reader.setDaemon(true);
        reader.start();
    }

    private void write() {
        try (Writer lines = process.outputWriter()) {
            while (!ended.get()) {
                if (calls.size() < IN_FLIGHT_MAX) {
                    String value = values.get();
                    calls.put(value, recorder.put(client, 0, topic, value));
                    lines.write(value + "\n");
                    lines.flush();
                }
                LockSupport.parkNanos(pauseNanos);
            }
        } catch (IOException itEnded) {
            unknown.add("the client's process takes no more: " + itEnded);
        }
    }

    private void read() {
        process.inputReader().lines().forEach(this::onAnswer);
    }

    private void onAnswer(String line) {
        String[] words = line.split(" ", 3);
        PutCall call = calls.remove(words[0]);
        if (call == null) {
            // On a busy machine the released client logs there that its threads were held up.
            System.err.println(line);
            return;
        }
        switch (words[1]) {
            case "REFUSED" -> {
                refused.add(words[0]);
                call.refused(words[2]);
            }
            case "UNKNOWN" -> {
                unknown.add(line);
                call.unknown(words[2]);
            }
            default -> call.ackedAt(new Place(Long.parseLong(words[1]), Long.parseLong(words[2])));
        }
    }

    /** Writes no more; returns when each append has its outcome. */
    void end() throws InterruptedException {
        ended.set(true);
        writer.join();
        assertThat(process.waitFor(2L * timeoutMillis, TimeUnit.MILLISECONDS)).isTrue();
        reader.join();
        assertThat(calls).as("appends of the released client without an answer").isEmpty();
    }

    /** What it left open, and what ended it. */
    Collection<String> unknown() {
        return unknown;
    }

    /**
     * The history as if its refused appends had never been sent. That client lets a later append
     * pass one whose reply was lost, and then refuses that one, even while all nodes are well. If
     * it was stored all the same, the checker finds an entry that nobody wrote.
     */
    History withoutRefused(History history) {
        return new History(
                history.operations().stream()
                        .filter(
                                call ->
                                        !(call instanceof Operation.Put put
                                                && refused.contains(put.value())))
                        .toList(),
                history.marks());
    }

    @Override
    public void close() {
        ended.set(true);
        process.destroyForcibly();
    }
}
