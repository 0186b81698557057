package io.walrus.node.observe;

import io.vertx.core.json.JsonObject;
import io.walrus.node.commit.CommittedOffset;
import io.walrus.node.group.ConcurrencyLimit;
import io.walrus.protocol.Command;
import io.walrus.protocol.Partition;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Compares the committed offsets of the Kafka consumer groups that this node coordinates with the
 * ends of their partitions. Any thread may call. It sorts all offsets, so an event loop should not.
 */
public final class KafkaGroupLags {

    /** Limits the pairs of a group and a topic, and with them the label values of the metrics. */
    static final int REPORTS_MAX = 1_000;

    /** Limits the offsets of all reports together; enough for the largest topic. */
    static final int OFFSETS_MAX = Partition.COUNT_MAX;

    /** A partition without a leader must not hold up the page that would show the problem. */
    private static final long WAIT_MILLIS = 2_000;

    private static final int IN_FLIGHT_MAX = 256;

    private record Key(String group, String topic) {}

    private final Supplier<List<CommittedOffset>> committed;
    private final BiConsumer<Command.OnTopic, Consumer<Reply>> router;
    private final ConcurrencyLimit requests = new ConcurrencyLimit(IN_FLIGHT_MAX);

    /** The unanswered requests for ends, which concurrent reports share. */
    private final Map<Partition, CompletableFuture<OptionalLong>> asked = new ConcurrentHashMap<>();

    /**
     * @param committed the offsets of the groups that this node coordinates
     * @param router answers a request on whichever node can
     */
    public KafkaGroupLags(
            Supplier<List<CommittedOffset>> committed,
            BiConsumer<Command.OnTopic, Consumer<Reply>> router) {
        this.committed = committed;
        this.router = router;
    }

    /** The first groups by name, as far as the limits allow. Never fails. */
    CompletionStage<List<KafkaGroupLag>> reports() {
        List<List<CommittedOffset>> shown = shown();
        var ends = new HashMap<Partition, CompletableFuture<OptionalLong>>();
        shown.forEach(
                offsets ->
                        offsets.forEach(
                                offset -> ends.computeIfAbsent(offset.partition(), this::endOf)));
        return CompletableFuture.allOf(ends.values().toArray(CompletableFuture[]::new))
                .thenApply(all -> true)
                .completeOnTimeout(false, WAIT_MILLIS, TimeUnit.MILLISECONDS)
                .thenApply(
                        isComplete ->
                                shown.stream().map(offsets -> report(offsets, ends)).toList());
    }

    /** The offsets of each group in each topic, which are shown either completely or not at all. */
    private List<List<CommittedOffset>> shown() {
        var all =
                new TreeMap<Key, List<CommittedOffset>>(
                        Comparator.comparing(Key::group).thenComparing(Key::topic));
        for (CommittedOffset offset : committed.get()) {
            all.computeIfAbsent(
                            new Key(offset.group(), offset.partition().topic()),
                            key -> new ArrayList<>())
                    .add(offset);
        }
        var shown = new ArrayList<List<CommittedOffset>>();
        int count = 0;
        for (List<CommittedOffset> offsets : all.values()) {
            if (shown.size() < REPORTS_MAX && count + offsets.size() <= OFFSETS_MAX) {
                shown.add(offsets);
                count += offsets.size();
            }
        }
        return shown;
    }

    private CompletableFuture<OptionalLong> endOf(Partition partition) {
        var end = new CompletableFuture<OptionalLong>();
        CompletableFuture<OptionalLong> earlier = asked.putIfAbsent(partition, end);
        if (earlier != null) {
            return earlier;
        }
        var unused =
                requests.run(() -> ask(partition))
                        .exceptionally(unknown -> OptionalLong.empty())
                        .thenAccept(
                                found -> {
                                    asked.remove(partition, end);
                                    end.complete(found);
                                });
        return end;
    }

    private CompletionStage<OptionalLong> ask(Partition partition) {
        var answer = new CompletableFuture<Reply>();
        router.accept(new RecordCommand.Offsets(partition.storedName()), answer::complete);
        return answer.thenApply(
                reply ->
                        reply instanceof Reply.Json json
                                ? OptionalLong.of(new JsonObject(json.text()).getLong("end"))
                                : OptionalLong.empty());
    }

    private static KafkaGroupLag report(
            List<CommittedOffset> offsets, Map<Partition, CompletableFuture<OptionalLong>> ends) {
        var rows = new ArrayList<KafkaGroupLag.Offset>();
        for (CommittedOffset offset : offsets) {
            OptionalLong end =
                    Objects.requireNonNull(ends.get(offset.partition()))
                            .getNow(OptionalLong.empty());
            rows.add(new KafkaGroupLag.Offset(offset.partition().index(), offset.offset(), end));
        }
        rows.sort(Comparator.comparingInt(KafkaGroupLag.Offset::partition));
        return new KafkaGroupLag(offsets.get(0).group(), offsets.get(0).partition().topic(), rows);
    }
}
