package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.MetadataCommand.CreateTopic;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.SegmentState;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** No fixed timeout abandons or repeats work that is only slow. */
final class ScriptedTimeoutsTest {
    private static final int SYNC_MILLIS = 2_000;

    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void stoppingNodeThatIsOutOfTimeLeavesTheSealToItsFollowers() {
        Script.run(time, 3, this::stopWithABusyDisk);
    }

    private void stopWithABusyDisk(Script script) {
        script.append(List.of("first", "second"));
        Machine stopping = script.replicas().get(0);
        Node node = stopping.running().orElseThrow();
        node.setDiskHangs(true);
        node.drain();
        time.runFor(200);
        assertThat(DiskFaults.ledBy(script.cluster, stopping)).isNotEmpty();

        node.plane().membership().transfer().hurry();
        time.runFor(200);

        assertThat(DiskFaults.ledBy(script.cluster, stopping)).isEmpty();
        stopping.kill();
        script.append(List.of("third"));
        assertThat(script.read(script.replicas().get(0)))
                .containsExactly("first", "second", "third");
    }

    @Test
    void appendThatCannotBeForwardedIsRefusedAtItsDeadline() {
        Script.run(time, 3, this::forwardToALeaderThatRefuses);
    }

    private void forwardToALeaderThatRefuses(Script script) {
        script.append(List.of("first"));
        Node leader = script.replicas().get(0).running().orElseThrow();
        leader.refusePeers(Verb.APPENDTO, ErrorCode.NO_LEADER);
        var replies = new ArrayList<Reply>();

        script.replicas()
                .get(1)
                .running()
                .orElseThrow()
                .serve(
                        new Command.Append(Script.TOPIC, Buffer.buffer("late")),
                        false,
                        replies::add);
        time.runFor(Node.RPC_MILLIS + 500);

        assertThat(replies)
                .singleElement()
                .isInstanceOfSatisfying(
                        Reply.Err.class,
                        err -> assertThat(err.code()).isEqualTo(ErrorCode.NO_LEADER));
    }

    @Test
    void handoverWithoutSealsDoesNotWaitForEachRoundOfProposals() {
        Script.run(time, 3, this::handOverWithoutReplies);
    }

    private void handOverWithoutReplies(Script script) {
        create(script, 300);
        Machine slow = script.cluster.machine(2);
        var membership = slow.running().orElseThrow().plane().membership();
        slow.running().orElseThrow().requestDrain();
        time.runFor(200);
        var proposals = new AtomicInteger();
        script.cluster.consensus.proposer =
                (member, command) -> {
                    proposals.incrementAndGet();
                    return new CompletableFuture<>();
                };

        membership.transfer().hurry();
        time.runFor(200);

        assertThat(proposals).hasValueGreaterThanOrEqualTo(300);
    }

    @Test
    void topicsThatARestartedNodeGivesUpAreShared() {
        Script.run(time, 3, this::restartWithinTheLease);
    }

    private void restartWithinTheLease(Script script) {
        List<String> topics = create(script, 6);
        topics.forEach(topic -> append(script, topic));

        script.cluster.machine(2).kill();
        script.cluster.machine(2).start();
        time.runFor(3_000);

        assertThat(topics.stream().map(topic -> script.cluster.leaderOf(topic).id)).contains(1, 3);
    }

    @Test
    void failoverFinishesAndNothingElseMovesIfAllDisksAreSlow() {
        Script.run(time, 5, this::failOverSlowly);
    }

    private void failOverSlowly(Script script) {
        script.cluster.growTo(5);
        new Convergence(script.cluster).await();
        List<String> topics = create(script, 8);
        topics.forEach(topic -> append(script, topic));
        script.cluster.serving().forEach(node -> node.setSyncMillis(SYNC_MILLIS));

        script.cluster.machine(2).kill();
        time.runFor(3_000);
        topics.forEach(topic -> append(script, topic));
        time.runFor(30_000);

        var state = script.cluster.consensus.state();
        assertThat(state.draining()).isEmpty();
        for (String topic : topics) {
            assertThat(state.topic(topic).orElseThrow().segments())
                    .extracting(segment -> segment.state())
                    .containsExactly(SegmentState.SEALED, SegmentState.OPEN);
        }
    }

    /** Creates topics that node 2 leads. */
    private List<String> create(Script script, int count) {
        List<String> topics = IntStream.range(0, count).mapToObj(number -> "t" + number).toList();
        Member leader = script.cluster.consensus.leader().orElseThrow();
        for (String topic : topics) {
            leader.propose(new CreateTopic(topic, new Placement(2, List.of(2, 1, 3))));
            time.runFor(2);
        }
        time.runFor(200);
        return topics;
    }

    private static void append(Script script, String topic) {
        script.clients.insist(new Command.Append(topic, Buffer.buffer("entry")));
    }
}
