package io.walrus.node.routing;

import io.walrus.node.task.Ticker;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

/**
 * TAKE and TAKER requests that wait until their group has an entry.
 *
 * <p>They wait on the node that their client asked, so that they block nothing between nodes. The
 * first of each group asks the coordinator again when the topic has new entries here, when the
 * coordinator signals, and at each tick while there is no {@linkplain GroupWatches watch}; once it
 * gets some, the next one asks. A line is shared by all incarnations of a group, because each
 * request is routed with its own ids whenever it asks. Any thread; nothing blocks.
 */
final class LongTakes {

    private static final int WAITING_MAX = 20_000;

    /** Starts the watches of idle lines. */
    @FunctionalInterface
    interface Watches {
        /** Returns empty if the group has to be polled. */
        Optional<TakeLine.Watch> watch(String topic, String group);
    }

    private final TakeLine.Coordinator coordinator;
    private final LongSupplier clockNanos;

    /** Topic → group → who waits. Lines are added and removed within {@code compute}. */
    private final Map<String, Map<String, TakeLine>> linesByTopic = new ConcurrentHashMap<>();

    private final AtomicInteger count = new AtomicInteger();
    private final Ticker ticker = new Ticker(this::tick);
    private volatile Watches watches = (topic, group) -> Optional.empty();
    private volatile boolean closed;

    LongTakes(TakeLine.Coordinator coordinator, LongSupplier clockNanos) {
        this.coordinator = coordinator;
        this.clockNanos = clockNanos;
    }

    void watchWith(Watches groupWatches) {
        watches = groupWatches;
    }

    /** Runs while a line polls, and at the deadlines of the others. */
    Ticker ticker() {
        return ticker;
    }

    /** Replies with entries once there are some; at the time-out, with EMPTY or the last error. */
    void add(GroupCommand.Take take, RoutedRequest request) {
        if (count.incrementAndGet() > WAITING_MAX) {
            count.decrementAndGet();
            request.answer()
                    .accept(
                            new Reply.Err(
                                    ErrorCode.BUSY,
                                    "this node has reached its limit of "
                                            + WAITING_MAX
                                            + " waiting workers; try again later"));
            return;
        }
        long deadline = clockNanos.getAsLong() + take.waitMillis() * 1_000_000L;
        var waiting =
                new TakeLine.Waiting(
                        take,
                        request,
                        () -> closed ? 0 : deadline - clockNanos.getAsLong(),
                        count::decrementAndGet);
        // The first question does not queue: many workers get entries at the same time.
        coordinator.ask(
                waiting.withoutWaiting(),
                waiting.request(),
                reply -> {
                    if (!waiting.isAnswered(reply)) {
                        queue(waiting, reply);
                    }
                });
    }

    private void queue(TakeLine.Waiting waiting, Reply reply) {
        linesByTopic.compute(
                waiting.take().topic(),
                (topic, known) -> {
                    Map<String, TakeLine> lines = known == null ? new ConcurrentHashMap<>() : known;
                    lines.computeIfAbsent(
                                    waiting.take().group(),
                                    group -> new TakeLine(coordinator, ticker::request))
                            .add(waiting, reply);
                    return lines;
                });
        ticker.request();
    }

    /** New entries of the topic can be read, or its metadata has changed. */
    void lookAgain(String topic) {
        Map<String, TakeLine> lines = linesByTopic.get(topic);
        if (lines != null) {
            lines.values().forEach(TakeLine::look);
        }
    }

    /** A worker of the group has finished or given back entries, which may let others go on. */
    void lookAgain(String topic, String group) {
        TakeLine line = linesByTopic.getOrDefault(topic, Map.of()).get(group);
        if (line != null) {
            line.look();
        }
    }

    /** The metadata has changed, so a group may have another coordinator. */
    void onChange() {
        if (!linesByTopic.isEmpty()) {
            ticker.request();
        }
    }

    /** Also forgets the groups for which no request waits. Returns whether any line polls. */
    private boolean tick() {
        long nanos = LongPolls.DISCONNECT_CHECK_NANOS;
        for (String topic : linesByTopic.keySet()) {
            for (Map.Entry<String, TakeLine> line :
                    linesByTopic.getOrDefault(topic, Map.of()).entrySet()) {
                nanos =
                        Math.min(
                                nanos,
                                line.getValue().tick(() -> watches.watch(topic, line.getKey())));
            }
            linesByTopic.computeIfPresent(
                    topic,
                    (same, lines) -> {
                        lines.values().removeIf(TakeLine::isIdle);
                        return lines.isEmpty() ? null : lines;
                    });
        }
        if (nanos > 0 && !linesByTopic.isEmpty()) {
            ticker.requestAfter(TimeUnit.NANOSECONDS.toMillis(nanos) + 1);
        }
        return nanos <= 0 && !linesByTopic.isEmpty();
    }

    /** Whether workers wait for entries of the topic, or did since the last tick. */
    boolean isWaitedFor(String topic) {
        return linesByTopic.containsKey(topic);
    }

    /** How many groups are remembered. */
    int groups() {
        return linesByTopic.values().stream().mapToInt(Map::size).sum();
    }

    /** Ends all waiting; later requests are answered at once. */
    void close() {
        closed = true;
        linesByTopic.keySet().forEach(this::lookAgain);
    }
}
