package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** A request that was forwarded to a leader does not hold up others after that node's failover. */
final class ScriptedHungLeaderTest {

    /** Ends more than a second before a forwarded request would time out. */
    private static final int AFTER_TAKEOVER_MILLIS = 1_500;

    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void appendsReachTheNextLeaderAlthoughAnEarlierOneIsUnanswered() {
        Script.run(
                time,
                3,
                script -> {
                    Machine follower = hangLeader(script);
                    Future<Reply> lost = send(script, follower, put("lost"));
                    awaitTakeover(script);

                    Future<Reply> next = send(script, follower, put("next"));
                    time.runFor(AFTER_TAKEOVER_MILLIS);

                    assertThat(next.result()).isEqualTo(Reply.ok());
                    assertIsUnknown(lost);
                    assertThat(script.read(follower)).containsExactly("first", "next");
                });
    }

    @Test
    void readThatWasForwardedEndsSoonAfterTheTakeover() {
        Script.run(
                time,
                3,
                script -> {
                    Future<Reply> read = send(script, hangLeader(script), new Command.Get(TOPIC));

                    awaitTakeover(script);
                    time.runFor(AFTER_TAKEOVER_MILLIS);

                    assertIsUnknown(read);
                });
    }

    /** Returns a node that forwards to the hung one. The metadata leader keeps running. */
    private static Machine hangLeader(Script script) {
        script.rollTo(TOPIC, script.cluster.metadataLeader() % 3 + 1);
        script.append(List.of("first"));
        List<Machine> replicas = script.replicas();
        replicas.getFirst().running().orElseThrow().process().pause();
        return replicas.getLast();
    }

    private void awaitTakeover(Script script) {
        int hung = script.topic().lastSegment().leaderNode();
        assertThat(time.runUntil(() -> script.topic().lastSegment().leaderNode() != hung, 2_500))
                .isTrue();
    }

    private static void assertIsUnknown(Future<Reply> reply) {
        assertThat(reply.result())
                .isInstanceOfSatisfying(
                        Reply.Err.class,
                        error -> {
                            assertThat(error.code()).isEqualTo(ErrorCode.UNKNOWN);
                            assertThat(error.message()).contains("other nodes have taken over");
                        });
    }

    private static Command put(String entry) {
        return new Command.Put(TOPIC, Buffer.buffer(entry));
    }

    /** The client outwaits the node, so that any reply comes from the node. */
    private static Future<Reply> send(Script script, Machine through, Command command) {
        return script.cluster.connect(through, 2 * Node.RPC_MILLIS).send(command);
    }
}
