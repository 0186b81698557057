package io.walrus.it.upgrade;

import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.walrus.client.Codec;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.RecordPlace;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.TypedEntry;
import io.walrus.client.TypedTopic;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import io.walrus.client.WalrusClientOptions;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * An application of the typed API, for whatever version of the client is on its class path. It
 * appends numbered records to several keys in turn, reads them, and processes them with workers,
 * all on one event loop. It prints a line for each {@link Event}.
 *
 * <p>A line on its input makes it stop appending, and the end of its input ends it.
 */
final class TypedProgram {
    static final String GROUP = "workers";
    static final List<String> KEYS = IntStream.range(0, 6).mapToObj(n -> "key" + n).toList();

    /** Each partition's producer is idle most of the time, and keeps its connection meanwhile. */
    private static final int PAUSE_MILLIS = 150;

    private static final int BLOCKED_SECONDS_MAX = 15;

    /** The first word of a line. The first three continue with topic, key, partition and value. */
    enum Event {
        ACKNOWLEDGED,
        READ,
        WORKED,
        /** It appends no more, and every append has ended. */
        IDLE,
        /** Something that no upgrade may cause, followed by its description. */
        FAULT
    }

    private record KeyWriter(TypedTopic<String, String> topic, String key) {}

    private final AtomicInteger secondsWithoutTick = new AtomicInteger();
    private volatile boolean isStopping;

    // From here on: on the event loop only.
    private final List<KeyWriter> writers = new ArrayList<>();
    private final Set<KeyWriter> inFlight = new HashSet<>();
    private int ticks;
    private boolean isIdle;

    private TypedProgram() {}

    /**
     * Takes the nodes' addresses, the topics, the timeout of a call, and a token that may be empty.
     * Commas separate the addresses and the topics.
     */
    public static void main(String[] args) throws IOException {
        var options =
                new WalrusClientOptions()
                        .setAddresses(List.of(args[0].split(",")))
                        .setRequestTimeoutMillis(Integer.parseInt(args[2]));
        if (!args[3].isEmpty()) {
            options.setToken(args[3]);
        }
        Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
        var program = new TypedProgram();
        vertx.runOnContext(start -> program.start(vertx, options, List.of(args[1].split(","))));
        while (System.in.read() >= 0) {
            program.isStopping = true;
        }
        Runtime.getRuntime().halt(0);
    }

    private void start(Vertx vertx, WalrusClientOptions options, List<String> topics) {
        vertx.exceptionHandler(uncaught -> print(Event.FAULT, "uncaught: " + uncaught));
        watch(Thread.currentThread());
        WalrusClient client = WalrusClient.create(vertx, options);
        for (String name : topics) {
            TypedTopic<String, String> topic = client.topic(name, Codec.string(), Codec.string());
            KEYS.forEach(key -> writers.add(new KeyWriter(topic, key)));
            topic.reader(new TopicReaderOptions())
                    .exceptionHandler(failure -> print(Event.FAULT, "a reader failed: " + failure))
                    .handler(entry -> print(Event.READ, name, entry));
            topic.work(GROUP, new GroupWorkerOptions(), entry -> work(name, entry));
        }
        vertx.setPeriodic(PAUSE_MILLIS, timer -> tick());
    }

    /** It counts its own turns instead of the time, so a stalled machine is not a fault. */
    private void watch(Thread eventLoop) {
        Runnable check =
                () -> {
                    if (secondsWithoutTick.incrementAndGet() == BLOCKED_SECONDS_MAX) {
                        List<StackTraceElement> stack = List.of(eventLoop.getStackTrace());
                        print(Event.FAULT, "the event loop is blocked in " + stack);
                    }
                };
        var _ =
                Executors.newSingleThreadScheduledExecutor()
                        .scheduleWithFixedDelay(check, 1, 1, TimeUnit.SECONDS);
    }

    private static Future<?> work(String topic, TypedEntry<String, String> entry) {
        print(Event.WORKED, topic, entry);
        return Future.succeededFuture();
    }

    private void tick() {
        secondsWithoutTick.set(0);
        KeyWriter next = writers.get(ticks++ % writers.size());
        if (!isStopping && inFlight.add(next)) {
            String value = Integer.toString(ticks);
            next.topic.append(next.key, value).onComplete(result -> onEnded(next, value, result));
        } else if (isStopping && inFlight.isEmpty() && !isIdle) {
            isIdle = true;
            print(Event.IDLE, "");
        }
    }

    private void onEnded(KeyWriter writer, String value, AsyncResult<RecordPlace> result) {
        inFlight.remove(writer);
        String topic = writer.topic.name();
        if (result.succeeded()) {
            int partition = result.result().partition().index();
            print(Event.ACKNOWLEDGED, topic, writer.key, partition, value);
        } else if (result.cause() instanceof WalrusClientException known
                && !known.mayHaveHappened()
                && known.kind() != WalrusClientException.Kind.TIMED_OUT) {
            // An append is refused if a later one has overtaken it.
            System.err.println("refused an append to " + topic + ": " + known.getMessage());
        } else {
            print(Event.FAULT, "an append failed: " + result.cause());
        }
    }

    private static void print(Event event, String topic, TypedEntry<String, String> entry) {
        print(
                event,
                topic,
                String.valueOf(entry.key()),
                entry.partition(),
                String.valueOf(entry.value()));
    }

    private static void print(Event event, String topic, String key, int partition, String value) {
        print(event, topic + " " + key + " " + partition + " " + value);
    }

    private static void print(Event event, String rest) {
        System.out.println(event + " " + rest);
    }
}
