package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.codec.MetadataCodec;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Retention;
import io.walrus.protocol.TopicRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Half a year in the life of a cluster. Each day has a few seconds of traffic from clients that
 * never return. The rest of the day is {@linkplain Timeline#skipTo skipped}, because its heartbeats
 * alone would take minutes to simulate.
 */
@Tag("scale")
final class AgingSimulationTest {

    /** Has no retention, so only merging limits its segments. */
    private static final String HISTORY = Script.TOPIC;

    private static final String RECENT = "recent";
    private static final String WORKERS = "workers";
    private static final int DAYS = 186;
    private static final int WEEK = 7;
    private static final int MONTH = 31;
    private static final long DAY_MILLIS = TimeUnit.DAYS.toMillis(1);

    /** Kafka's offsets expire at round times, so each day's activity spans one. */
    private static final int MORNING_MILLIS = 8_000;

    private static final int EVENING_MILLIS = 3_000;

    private static final MetadataCodec CODEC = new MetadataCodec();

    private record Footprint(int segments, int metadataBytes, int streams) {}

    private final Timeline time = new Timeline(1, Optional.empty());
    private final List<String> acknowledged = new ArrayList<>();
    private final List<String> worked = new ArrayList<>();
    private final List<Footprint> footprints = new ArrayList<>();

    @Test
    void halfAYearLosesNothingAndLeavesNothingBehind() {
        Script.run(time, 3, this::live);

        assertThat(worked).isEqualTo(acknowledged);
        assertStopsGrowing("segments", Footprint::segments);
        assertStopsGrowing("bytes of metadata", Footprint::metadataBytes);
        assertStopsGrowing("stored streams", Footprint::streams);
    }

    private void live(Script script) {
        Clients clients = script.clients;
        script.cluster.levels.upgrade(FeatureLevel.NEWEST);
        var ports = new KafkaPorts(script.cluster);
        clients.insist(new Command.Register(RECENT));
        clients.insist(
                new Command.Keep(
                        RECENT, Optional.of(new Retention(WEEK * DAY_MILLIS, 0, 0, false))));
        clients.insist(newGroup(HISTORY, WORKERS));
        var consumed = new KafkaPartition(new RecordClients(clients, HISTORY, 0), ports);
        for (int day = 1; day <= DAYS; day++) {
            time.skipTo(day * DAY_MILLIS - MORNING_MILLIS);
            time.runFor(1_000);
            produce(script, day);
            worked.addAll(drain(clients, HISTORY, WORKERS));
            useTopicOnce(clients, "topic-" + day);
            var commits = new KafkaCommits(consumed, "group-" + day);
            assertThat(
                            clients.await(
                                    clients.retry(
                                            50, () -> commits.commit(1), Boolean::booleanValue)))
                    .isTrue();
            time.runFor(Math.max(0, day * DAY_MILLIS - time.millis()) + EVENING_MILLIS);
            footprints.add(footprint(script.cluster));
            if (day % MONTH == 0) {
                checkEntries(script, day);
                checkClientsExpire(script, ports, day);
                restartAll(script.cluster);
            }
        }
        StoredStreams.awaitSettled(script.cluster);
        checkEntries(script, DAYS);
    }

    /** Each transaction that commits spans a rollover, and once a week also a failover. */
    private void produce(Script script, int day) {
        Clients clients = script.clients;
        Buffer record = RecordFormat.encode(TopicRecord.of(Buffer.buffer("single-" + day)));
        var append = new RecordCommand.Append(HISTORY, 0, day, 0, List.of(record));
        Reply place = clients.insist(append);
        acknowledged.add("single-" + day);

        var producer = new ScriptedProducer(script, "id-" + day);
        producer.append(HISTORY, "aborted-" + day);
        producer.abort();
        producer.append(HISTORY, "committed-" + day);
        producer.append(RECENT, "day-" + day);
        if (day % WEEK == 0) {
            failOver(script);
        }
        clients.insist(new Command.Roll(HISTORY));
        producer.commit();
        acknowledged.add("committed-" + day);

        assertThat(clients.insist(append)).as("the reply to a resend").isEqualTo(place);
        clients.insist(new Command.Roll(HISTORY));
        clients.insist(new Command.Roll(RECENT));
    }

    private void failOver(Script script) {
        Machine leader = script.replicas().get(0);
        leader.cutPower();
        assertThat(time.runUntil(() -> script.replicas().get(0).id != leader.id, 30_000))
                .as("another node takes over")
                .isTrue();
        leader.start();
        new Convergence(script.cluster).await();
    }

    private static void restartAll(Cluster cluster) {
        cluster.machines.forEach(Machine::shutDown);
        cluster.machines.forEach(Machine::start);
        new Convergence(cluster).await();
    }

    private static void useTopicOnce(Clients clients, String topic) {
        clients.insist(new Command.Register(topic));
        clients.insist(newGroup(topic, WORKERS));
        clients.insist(new Command.Append(topic, Buffer.buffer("job")));
        assertThat(drain(clients, topic, WORKERS)).containsOnly("job");
        clients.insist(new Command.Delete(topic));
    }

    private static Command newGroup(String topic, String group) {
        return new GroupCommand.Set(topic, group, 1, 0, 0, "dead-letters");
    }

    private static List<String> drain(Clients clients, String topic, String group) {
        var values = new ArrayList<String>();
        var take = new GroupCommand.Take(topic, group, 100, 1 << 16, 60_000, 500);
        while (clients.insist(take) instanceof Reply.Entries taken) {
            taken.entries().forEach(entry -> values.add(Receipt.payloadOf(entry).toString()));
            clients.insist(
                    new GroupCommand.Acknowledge(
                            topic, group, taken.entries().stream().map(Receipt::of).toList()));
        }
        return values;
    }

    private void checkEntries(Script script, int today) {
        for (Machine machine : script.cluster.machines) {
            assertThat(script.read(machine))
                    .as("the history on day %d", today)
                    .isEqualTo(acknowledged);
            assertKeptFor(
                    WEEK,
                    "day-",
                    today,
                    new TopicClients(script.clients, RECENT)
                            .readAll(machine).stream().map(entry -> entry.value()).toList());
        }
    }

    private static void checkClientsExpire(Script script, KafkaPorts ports, int today) {
        var groups = new ArrayList<String>();
        var ids = new ArrayList<String>();
        for (Machine machine : script.cluster.machines) {
            script.clients
                    .await(
                            ports.call(
                                    machine.id,
                                    new ListGroupsRequestData(),
                                    4,
                                    ListGroupsResponseData.class))
                    .orElseThrow()
                    .groups()
                    .forEach(group -> groups.add(group.groupId()));
            script.clients
                    .await(
                            ports.call(
                                    machine.id,
                                    new ListTransactionsRequestData(),
                                    0,
                                    ListTransactionsResponseData.class))
                    .orElseThrow()
                    .transactionStates()
                    .forEach(state -> ids.add(state.transactionalId()));
        }
        assertKeptFor(WEEK, "group-", today, groups);
        assertKeptFor(WEEK, "id-", today, ids);

        // Each day's idempotent producer has the day as its id.
        assertThat(ProducerHistory.checkpointOf(script.topic()).producers())
                .as("the producers on day %d", today)
                .containsKey((long) today)
                .hasSizeLessThan(15);
    }

    /** Nothing may expire early, and everything must have expired after twice its time. */
    private static void assertKeptFor(int days, String prefix, int today, List<String> found) {
        List<String> newestFirst =
                IntStream.range(0, 2 * days).mapToObj(age -> prefix + (today - age)).toList();
        assertThat(found)
                .as("what is left on day %d", today)
                .containsAll(newestFirst.subList(0, days))
                .isSubsetOf(newestFirst);
    }

    /**
     * Leaves out the outcomes of recent proposals, which take months to reach their fixed limit
     * here.
     */
    private static Footprint footprint(Cluster cluster) {
        ClusterMetadata state = cluster.consensus.state();
        return new Footprint(
                state.topics().values().stream().mapToInt(topic -> topic.segments().size()).sum(),
                CODEC.encode("topics", state.topics()).length,
                cluster.serving().stream().mapToInt(node -> node.streams().size()).sum());
    }

    /**
     * Compares the peaks of the third and the sixth month, between which a leak would double. The
     * margin is for the history, whose merged segments grow with its logarithm, and keep a few
     * bytes for each original one.
     */
    private void assertStopsGrowing(String what, ToIntFunction<Footprint> measure) {
        int before = peak(3, measure);
        assertThat(peak(6, measure))
                .as("%s in the sixth month, after %d in the third", what, before)
                .isLessThanOrEqualTo(before + before / 5);
    }

    private int peak(int month, ToIntFunction<Footprint> measure) {
        return footprints.subList((month - 1) * MONTH, month * MONTH).stream()
                .mapToInt(measure)
                .max()
                .orElseThrow();
    }
}
