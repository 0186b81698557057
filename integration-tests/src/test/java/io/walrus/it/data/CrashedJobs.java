package io.walrus.it.data;

import static io.walrus.it.kafka.KafkaClients.TIMEOUT;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonObject;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.group.GroupOrigin;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.GroupIdNotFoundException;

/**
 * What 0.6.0 added to the state of workers: suspects, the origin of a work queue, and the instance
 * of a transactional id. A release {@linkplain #write writes} it, and every later version must pass
 * the {@linkplain #check check}.
 */
final class CrashedJobs {
    static final List<String> NAMES = List.of("crashed");

    private static final String GROUP = "crashed printing";
    private static final String SHARE_GROUP = "sharing";
    private static final String INIT = "TXINIT printer 600000 4711";

    /** The first half fails together, which makes them suspects. The others fail one at a time. */
    private static final List<Delivery> JOBS =
            IntStream.range(0, 6).mapToObj(n -> new Delivery(1, n, 1, "job " + n)).toList();

    private static final List<Delivery> SUSPECTS = JOBS.subList(0, JOBS.size() / 2);
    private static final List<Delivery> OTHERS = JOBS.subList(SUSPECTS.size(), JOBS.size());

    private final FixedCluster members;

    CrashedJobs(FixedCluster members) {
        this.members = members;
    }

    /** Leaves each job with one more delivery. */
    void write() throws IOException {
        members.ok("REGISTER crashed");
        members.ok(
                "APPENDB crashed %d %s"
                        .formatted(
                                JOBS.size(),
                                JOBS.stream()
                                        .map(job -> AcknowledgedEntries.withLength(job.value()))
                                        .collect(joining())));
        members.ok("GROUPSET " + GROUP + " 1 0 2 letters");
        assertThat(take()).isEqualTo(JOBS);
        members.ok("GIVEBACK " + GROUP + " 0 " + receipts(SUSPECTS, "out of memory"));
        for (Delivery job : OTHERS) {
            members.ok("GIVEBACK " + GROUP + " 0 " + receipts(List.of(job), "no paper"));
        }
        try (var consumer = members.kafka().shareConsumer("crashed", SHARE_GROUP)) {
            await().atMost(TIMEOUT)
                    .pollInSameThread()
                    .until(
                            () ->
                                    consumer.poll(Duration.ofMillis(100)).isEmpty()
                                            && ask("GROUP crashed " + SHARE_GROUP).startsWith("{"));
        }
        checkTakeoverIsNotRepeated();
    }

    static void checkMetadata(ClusterMetadata stored) {
        TopicMetadata crashed = stored.topic("crashed").orElseThrow();
        assertThat(GroupOrigin.of(stored, crashed, "printing")).isEqualTo(GroupOrigin.NATIVE);
        assertThat(GroupOrigin.of(stored, crashed, SHARE_GROUP)).isEqualTo(GroupOrigin.KAFKA);
    }

    /** A cluster forgets an idle id after a week, and then starts it at epoch 0 too. */
    void checkTakeoverIsNotRepeated() throws IOException {
        assertThat(new JsonObject(ask(INIT)).getInteger("epoch")).isZero();
    }

    /** Checks that only the suspects are isolated, and that Kafka may delete only its own group. */
    void check() throws IOException {
        var replies = new ArrayList<List<Delivery>>();
        while (replies.stream().mapToInt(List::size).sum() < JOBS.size()) {
            List<Delivery> taken = take();
            assertThat(taken).as("the take after %s", replies).isNotEmpty();
            members.ok("ACK " + GROUP + " " + receipts(taken, ""));
            replies.add(taken);
        }
        var expected = new ArrayList<List<Delivery>>();
        SUSPECTS.forEach(job -> expected.add(List.of(job.again())));
        expected.add(OTHERS.stream().map(Delivery::again).toList());
        assertThat(replies).containsExactlyInAnyOrderElementsOf(expected);

        try (Admin admin = members.kafka().admin()) {
            assertThat(admin.deleteShareGroups(List.of(SHARE_GROUP)).all()).succeedsWithin(TIMEOUT);
            assertThat(admin.deleteShareGroups(List.of("printing")).all())
                    .failsWithin(TIMEOUT)
                    .withThrowableThat()
                    .withCauseInstanceOf(GroupIdNotFoundException.class);
        }
    }

    private List<Delivery> take() throws IOException {
        return Delivery.parse(ask("TAKE " + GROUP + " 100 100000 600000 30000"));
    }

    private static String receipts(List<Delivery> held, String reason) {
        return held.size() + " " + held.stream().map(one -> one.receipt(reason)).collect(joining());
    }

    private String ask(String request) throws IOException {
        return members.askUntilThereIsALeader(0, request);
    }
}
