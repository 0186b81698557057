package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import io.walrus.it.simulation.CommandLineBridge.Result;
import io.walrus.it.simulation.PartitionModel.Slot;
import io.walrus.it.simulation.PartitionModel.State;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.protocol.Command;
import io.walrus.protocol.Partition;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/** Runs commands on the topic of a {@link Script}, keeps its model, and writes down each step. */
final class Operator implements AutoCloseable {

    /** The partitions that a command addresses, and the name that stands for them. */
    record Target(String name, List<PartitionModel> partitions) {}

    /** A position as it is typed, and the offset that it means in each partition. */
    record Position(String text, ToIntFunction<PartitionModel> offset) {
        static final Position BEGINNING = new Position("beginning", partition -> 0);
        static final Position END = new Position("end", PartitionModel::stable);

        int in(PartitionModel partition) {
            return offset.applyAsInt(partition);
        }
    }

    final Script script;
    final Clients clients;
    final Timeline time;
    final List<PartitionModel> partitions = new ArrayList<>(List.of(new PartitionModel(0)));
    final SettingsModel settings = new SettingsModel();

    private final CommandLineBridge commandLine;
    private final SplittableRandom generators;
    private final List<String> transcript;
    private final Set<Situation> reached;
    private SplittableRandom choices;

    Operator(Script script, long seed, List<String> transcript, Set<Situation> reached) {
        this.script = script;
        this.clients = script.clients;
        this.time = clients.time;
        this.generators = new SplittableRandom(seed);
        this.choices = generators.split();
        this.transcript = transcript;
        this.reached = reached;
        this.commandLine = new CommandLineBridge(clients);
    }

    /**
     * Runs one of these steps. Each has its own generator, so that a change to the nodes does not
     * alter all later steps of a seed.
     */
    void step(List<Runnable> steps) {
        choices = generators.split();
        oneOf(steps).run();
        compare();
    }

    /** Runs a command that must succeed. */
    Result run(Object... words) {
        Result result = attempt(words);
        assertThat(result.exitCode()).as("the exit code after %s", result.err()).isZero();
        return result;
    }

    /** Runs a command. Each argument other than a path may consist of several words. */
    Result attempt(Object... words) {
        List<String> arguments =
                Stream.of(words)
                        .flatMap(
                                word ->
                                        word instanceof Path
                                                ? Stream.of(word.toString())
                                                : Stream.of(word.toString().split(" ")))
                        .filter(word -> !word.isEmpty())
                        .toList();
        note("walrus " + String.join(" ", arguments));
        Result result = commandLine.run(arguments);
        result.err().lines().forEach(line -> note("    " + line));
        return result;
    }

    JsonObject ask(Command request) {
        return new JsonObject(((Reply.Json) clients.insist(request)).text());
    }

    /** Waits until every node knows of a change. Until then, the earlier rules still apply. */
    void awaitChange() {
        time.runFor(3L * Consensus.HEARTBEAT_MILLIS);
        partitions.forEach(this::allowRemovals);
    }

    /** Reads the whole topic, and compares it with the model. */
    void compare() {
        for (PartitionModel partition : partitions) {
            Collection<StoredRecord> records = Backups.read(clients, partition.name).values();
            JsonObject offsets = ask(new RecordCommand.Offsets(partition.name));

            assertThat(offsets.getInteger("end"))
                    .as("the end of %s", partition.name)
                    .isEqualTo(partition.end());
            allowRemovals(partition);
            partition.compare(records, offsets.getInteger("start"));
            allowRemovals(partition);
        }
    }

    private void allowRemovals(PartitionModel partition) {
        partition.allowRemovals(settings.rules(), time.wallMillis());
    }

    /** Returns the entries of a partition that these lines of JSON show. */
    static List<Slot> entriesIn(String lines, PartitionModel partition) {
        return lines.lines()
                .map(JsonObject::new)
                .filter(line -> line.getInteger("partition", 0) == partition.index)
                .map(line -> slotOf(line, partition))
                .toList();
    }

    /** An export omits the offset of a plain entry, but each value is unique. */
    private static Slot slotOf(JsonObject line, PartitionModel partition) {
        return partition.slots.stream()
                .filter(slot -> line.getInteger("topic_offset", slot.offset) == slot.offset)
                .filter(
                        slot ->
                                Objects.equals(
                                        line.getString("key"),
                                        Objects.toString(slot.record.key(), null)))
                .filter(
                        slot ->
                                Objects.equals(
                                        line.getString("text"),
                                        Objects.toString(slot.record.value(), null)))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no producer appended " + line));
    }

    /**
     * Call it after {@link #compare}: a command may lack the entries that were removed while it
     * ran.
     */
    static void assertEntries(List<Slot> found, List<Slot> expected) {
        assertThat(found)
                .as("the entries that the command returned")
                .isEqualTo(
                        expected.stream()
                                .filter(
                                        slot ->
                                                slot.state == State.COMMITTED
                                                        || found.contains(slot))
                                .toList());
    }

    Target anyTarget() {
        PartitionModel one = oneOf(partitions);
        return chance(0.5) ? wholeTopic() : new Target(one.name, List.of(one));
    }

    Target wholeTopic() {
        return new Target(TOPIC, List.copyOf(partitions));
    }

    Position anyPosition(Target target) {
        if (chance(0.25)) {
            reachIf(
                    target.partitions().stream().anyMatch(one -> one.has(State.OPEN)),
                    Situation.END_IN_OPEN_TRANSACTION);
            return Position.END;
        }
        return chance(0.15) ? Position.BEGINNING : offsetOrTime(target, 1);
    }

    /** Chooses a position within this share of a partition, counted from its start. */
    Position offsetOrTime(Target target, double share) {
        PartitionModel one = oneOf(target.partitions());
        int offset =
                one.start() + (int) (choices.nextDouble(share) * (one.end() - one.start() + 1));
        boolean prefersOffset = chance(0.3);
        int shift = oneOf(List.of(0, 0, 1, 1, -3_600_000));
        if (prefersOffset && target.partitions().size() == 1) {
            // The manual leaves open what a reader gets if it is placed inside an open transaction.
            int readable = Math.min(offset, one.stable());
            return new Position("offset:" + readable, partition -> readable);
        }

        long millis = timeAt(one, offset, shift);
        reachIf(
                metadataOf(one).segments().stream()
                        .anyMatch(segment -> isEmptyAfter(segment, one.offsetAt(millis))),
                Situation.SEARCH_BEFORE_EMPTY_SEGMENT);
        return new Position(
                Instant.ofEpochMilli(millis).toString(), partition -> partition.offsetAt(millis));
    }

    private long timeAt(PartitionModel partition, int offset, int shift) {
        if (offset == partition.end()) {
            return time.wallMillis();
        }
        Slot slot = partition.slots.get(offset);
        return slot.millis + (slot.wasRead ? shift : 0);
    }

    private static boolean isEmptyAfter(SegmentMetadata segment, int offset) {
        return segment.count().isPresent()
                && segment.records() == 0
                && segment.baseOffset().orElse(0) > offset;
    }

    /** Only faults and the list of situations depend on segments. */
    TopicMetadata metadataOf(PartitionModel partition) {
        return script.cluster
                .consensus
                .state()
                .topic(Partition.of(partition.name).storedName())
                .orElseThrow();
    }

    <T> T oneOf(List<T> options) {
        return options.get((int) (choices.nextDouble() * options.size()));
    }

    boolean chance(double probability) {
        return choices.nextDouble() < probability;
    }

    boolean hasSafeguards() {
        return script.cluster.consensus.state().featureLevel() >= FeatureLevel.SAFEGUARDS;
    }

    void reachIf(boolean isReached, Situation situation) {
        if (isReached) {
            reached.add(situation);
        }
    }

    void note(String step) {
        time.note(step);
        transcript.add("%8.3f %s".formatted(time.millis() / 1e3, step));
    }

    @Override
    public void close() {
        partitions.forEach(partition -> note("in the model, " + partition));
        commandLine.close();
    }

    /** What the seeds must reach between them, or else the comparisons would prove little. */
    enum Situation {
        SEARCH_BEFORE_EMPTY_SEGMENT,
        END_IN_OPEN_TRANSACTION,
        TRIM_IN_COMPACTED_HISTORY,
        TRIM_STOPPED_BY_TRANSACTION,
        FAILOVER_IN_OPEN_TRANSACTION,
        ENTRIES_GIVEN_UP,
        EXPORT_RESUMED,
        IMPORT_OF_TOMBSTONE,
        CAUGHT_UP_BEFORE_HOLE,
        PREVIEWED_REMOVAL,
        COMPACTION_ENDED_WITH_KEEP_UNREAD,
        COMPACTED_UNDER_CLUSTER_LIMIT,
        WHOLE_BATCHES,
        /** One partition has compacted, aborted, open, trimmed and lost entries. */
        ALL_AT_ONCE
    }
}
