package io.walrus.cli.connection;

import io.vertx.core.json.JsonObject;
import io.walrus.cli.output.CliFailure;
import io.walrus.internal.PartitionGrowth;
import io.walrus.internal.report.GrowthReport;
import io.walrus.protocol.Command;
import io.walrus.protocol.Partition;
import io.walrus.report.ReportJson;
import io.walrus.report.TopicState;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The partitions that a name on the command line stands for: all of them for {@code orders}, and
 * one for {@code orders@2}.
 *
 * @param state the reply to STATE for that name
 * @param growthEnds the keys of that reply that say where the partitions ended when the topic grew
 */
public record TopicPartitions(String name, TopicState state, GrowthReport growthEnds) {

    /** For a caller that does not need the ends. */
    public TopicPartitions(String name, TopicState state) {
        this(name, state, GrowthReport.NONE);
    }

    public static TopicPartitions of(ServerConnection connection, String name) {
        JsonObject state = connection.callForJson(new Command.State(name));
        return new TopicPartitions(
                name,
                ReportJson.read(state, TopicState.class),
                ReportJson.read(state, GrowthReport.class));
    }

    /** The partition that a name selects; null if it names a whole topic. */
    public static @Nullable Integer numberIn(String name) {
        return name.indexOf('@') < 0 ? null : Partition.of(name).index();
    }

    public int count() {
        return numberIn(name) == null ? Math.max(1, state.partitions()) : 1;
    }

    public boolean isSeveral() {
        return count() > 1;
    }

    /** Whether entries are shown with the number of their partition. */
    public boolean showsPartition() {
        return isSeveral() || numberIn(name) != null;
    }

    /** Whether the node is recent enough for records, topic offsets and partitions. */
    public boolean supportsRecords() {
        return state.partitions() > 0;
    }

    /**
     * A name for each partition. A single one keeps the given name, which every release accepts.
     */
    public List<String> names() {
        return isSeveral()
                ? IntStream.range(0, count()).mapToObj(k -> new Partition(name, k).name()).toList()
                : List.of(name);
    }

    /** The numbers of partitions that the topic has had; only 1 for the name of a partition. */
    public PartitionGrowth growth() {
        return PartitionGrowth.of(isSeveral() ? GrowthReport.idsIn(state) : List.of());
    }

    /** The STATE of each partition, by name and in order. */
    public Map<String, TopicState> states(ServerConnection connection) {
        return isSeveral() ? TopicStates.in(replies(connection)) : Map.of(name, state);
    }

    /** Asks for the same as JSON, with exactly the keys that the node's release sends. */
    public Map<String, JsonObject> replies(ServerConnection connection) {
        Map<String, JsonObject> states = TopicStates.replies(connection, names());
        if (states.size() < count()
                || ReportJson.read(states.values().iterator().next(), TopicState.class).topicId()
                        != state.topicId()) {
            throw CliFailure.refused(name + " was deleted while this command was running");
        }
        return states;
    }

    /** Fails unless the name stands for one partition, because the given position needs one. */
    public void requireOne(String position) {
        if (isSeveral()) {
            throw CliFailure.misused(
                    "%s is a position within one partition, but %s has %d partitions; select one, as in %s@0"
                            .formatted(position, name, count(), name));
        }
    }
}
