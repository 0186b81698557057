package io.walrus.client.micrometer;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.walrus.client.ClientMetrics;
import io.walrus.protocol.Verb;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Reports the measurements of clients to a Micrometer registry.
 *
 * <pre>{@code
 * options.setMetrics(new MicrometerClientMetrics(registry, "orders"));
 * }</pre>
 *
 * <p>The meters are named {@code walrus.client.*}, and have the tag {@code client}. Clients with
 * the same name add to the same meters, which stay registered when a client is closed. This class
 * is thread-safe.
 *
 * <ul>
 *   <li>{@code walrus.client.requests}, timer: {@code verb}, {@code error}, {@code long.poll}
 *   <li>{@code walrus.client.appended.entries}, counter
 *   <li>{@code walrus.client.appended}, counter
 *   <li>{@code walrus.client.received.entries}, counter
 *   <li>{@code walrus.client.received}, counter
 *   <li>{@code walrus.client.retries}, counter: {@code kind}
 *   <li>{@code walrus.client.connections}, gauge
 *   <li>{@code walrus.client.connections.opened}, counter
 *   <li>{@code walrus.client.connections.failed}, counter
 *   <li>{@code walrus.client.worker.entries}, timer: {@code topic}, {@code group}, {@code outcome}
 * </ul>
 *
 * <p>{@code verb} is the request's protocol verb; an idempotent {@code put} is sent as {@code
 * APPENDP}. {@code error} is {@code none}, a node's error code, or a {@code
 * WalrusClientException.Kind}. Requests with {@code long.poll=true} wait for entries, so exclude
 * them from latency graphs. The first 100 groups of each client name get their own tags, and
 * further ones are reported as {@code (other)}. To get percentiles or histograms, configure the
 * timers with a {@code MeterFilter}.
 */
@SuppressWarnings("exports")
public final class MicrometerClientMetrics implements ClientMetrics {

    /** The number of groups that get their own tags. Applications may generate group names. */
    private static final int GROUPS_MAX = 100;

    private static final Group OTHER_GROUPS = new Group("(other)", "(other)");

    /** A gauge has one source, which all instances with its registry and name must share. */
    private static final Map<MeterRegistry, Map<String, Shared>> SHARED = new WeakHashMap<>();

    private record Request(Verb verb, boolean isLongPoll, @Nullable String error) {}

    private record Group(String topic, String name) {}

    private record Handling(Group group, Outcome outcome) {}

    private record Shared(AtomicInteger connections, Set<Group> groups) {}

    private final MeterRegistry registry;
    private final Tags tags;
    private final Shared shared;
    private final Counter appendedEntries;
    private final Counter appendedBytes;
    private final Counter receivedEntries;
    private final Counter receivedBytes;
    private final Counter connectionsOpened;
    private final Counter connectionsFailed;
    private final Map<Retry, Counter> retries = new EnumMap<>(Retry.class);
    private final Map<Request, Timer> requests = new ConcurrentHashMap<>();
    private final Map<Handling, Timer> handlers = new ConcurrentHashMap<>();

    /** Reports to the registry under the name {@code default}. */
    public MicrometerClientMetrics(MeterRegistry registry) {
        this(registry, "default");
    }

    /** Reports to the registry, with the name as the value of the tag {@code client}. */
    public MicrometerClientMetrics(MeterRegistry registry, String name) {
        this.registry = Objects.requireNonNull(registry, "registry");
        this.tags = Tags.of("client", Objects.requireNonNull(name, "name"));
        this.shared = sharedOf(registry, name);
        appendedEntries =
                counter("appended.entries", "Entries that the client appended").register(registry);
        appendedBytes =
                counter("appended", "Size of the entries that the client appended")
                        .baseUnit("bytes")
                        .register(registry);
        receivedEntries =
                counter("received.entries", "Entries that the client received").register(registry);
        receivedBytes =
                counter("received", "Size of the entries that the client received")
                        .baseUnit("bytes")
                        .register(registry);
        connectionsOpened =
                counter("connections.opened", "Connections that were opened").register(registry);
        connectionsFailed =
                counter("connections.failed", "Failed attempts to connect").register(registry);
        for (Retry kind : Retry.values()) {
            retries.put(
                    kind,
                    counter("retries", "Requests that were repeated after a failure")
                            .tag("kind", lowerCase(kind))
                            .register(registry));
        }
        // Micrometer logs a warning if a gauge is registered twice.
        if (registry.find("walrus.client.connections").tags(tags).gauge() == null) {
            Gauge.builder("walrus.client.connections", shared.connections(), AtomicInteger::get)
                    .description("Open connections")
                    .tags(tags)
                    .strongReference(true)
                    .register(registry);
        }
    }

    private static synchronized Shared sharedOf(MeterRegistry registry, String name) {
        return SHARED.computeIfAbsent(registry, first -> new HashMap<>())
                .computeIfAbsent(name, first -> new Shared(new AtomicInteger(), new HashSet<>()));
    }

    @Override
    public void requestCompleted(
            Verb verb, boolean isLongPoll, long nanos, @Nullable String error) {
        requests.computeIfAbsent(new Request(verb, isLongPoll, error), this::timerOf)
                .record(nanos, TimeUnit.NANOSECONDS);
    }

    private Timer timerOf(Request request) {
        return Timer.builder("walrus.client.requests")
                .description("Time from sending a request until its completion")
                .tags(tags)
                .tag("verb", request.verb().name())
                .tag("long.poll", Boolean.toString(request.isLongPoll()))
                .tag("error", Objects.requireNonNullElse(request.error(), "none"))
                .register(registry);
    }

    @Override
    public void entriesAppended(int count, long bytes) {
        appendedEntries.increment(count);
        appendedBytes.increment((double) bytes);
    }

    @Override
    public void entriesReceived(int count, long bytes) {
        receivedEntries.increment(count);
        receivedBytes.increment((double) bytes);
    }

    @Override
    public void retried(Retry kind) {
        Objects.requireNonNull(retries.get(kind)).increment();
    }

    @Override
    public void connectionOpened() {
        connectionsOpened.increment();
        shared.connections().incrementAndGet();
    }

    @Override
    public void connectionClosed() {
        shared.connections().decrementAndGet();
    }

    @Override
    public void connectionFailed() {
        connectionsFailed.increment();
    }

    @Override
    public void entryHandled(String topic, String group, Outcome outcome, long nanos) {
        var named = new Group(topic, group);
        Timer timer = handlers.get(new Handling(named, outcome));
        if (timer == null) {
            timer = handlers.computeIfAbsent(new Handling(admit(named), outcome), this::timerOf);
        }
        timer.record(nanos, TimeUnit.NANOSECONDS);
    }

    private Group admit(Group group) {
        Set<Group> known = shared.groups();
        synchronized (known) {
            if (known.size() < GROUPS_MAX) {
                known.add(group);
            }
            return known.contains(group) ? group : OTHER_GROUPS;
        }
    }

    private Timer timerOf(Handling handling) {
        return Timer.builder("walrus.client.worker.entries")
                .description("Time that a worker's handler took for an entry")
                .tags(tags)
                .tag("topic", handling.group().topic())
                .tag("group", handling.group().name())
                .tag("outcome", lowerCase(handling.outcome()))
                .register(registry);
    }

    private Counter.Builder counter(String name, String description) {
        return Counter.builder("walrus.client." + name).description(description).tags(tags);
    }

    private static String lowerCase(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }
}
