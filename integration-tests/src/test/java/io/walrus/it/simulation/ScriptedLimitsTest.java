package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.task.Limit;
import io.walrus.node.task.Limits;
import io.walrus.protocol.Command;
import io.walrus.protocol.CommandParser;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The limits that clients use up one request at a time. */
final class ScriptedLimitsTest {

    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void waitingClientsCountUntilTheyAreAnswered() {
        Script.run(
                time,
                1,
                script -> {
                    script.clients.insist(request("GROUPSET orders workers 1 0 0 dead"));
                    var unusedWait = script.clients.connect().send(request("WAIT orders 1 0 5000"));
                    var unusedTake =
                            script.clients
                                    .connect()
                                    .send(request("TAKE orders workers 1 999 1000 5000"));
                    var watched = List.of(Limit.WAITING_READS, Limit.WAITING_TAKES);

                    time.runFor(1_000);
                    // The group's coordinator waits for an entry too.
                    assertThat(watched)
                            .map(limits(script).measure()::ratioOf)
                            .containsExactly(2.0 / 20_000, 1.0 / 20_000);
                    time.runFor(120_000);
                    assertThat(watched).map(limits(script).measure()::ratioOf).containsOnly(0.0);
                });
    }

    @Test
    void warningNamesThePartitionWithTooManyCursors() {
        Script.run(
                time,
                1,
                script -> {
                    for (int cursor = 0; cursor < 800; cursor++) {
                        assertThat(limits(script).nearOrReached()).isEmpty();
                        script.clients.insist(new Command.Commit(Script.TOPIC, "c" + cursor, 1, 0));
                    }

                    assertThat(limits(script).nearOrReached().get(0).warning(1))
                            .startsWith(
                                    "Node 1 has used 80% of the limit named_cursors in orders,");
                });
    }

    private static Limits limits(Script script) {
        return script.cluster.serving().get(0).plane().observed().limits();
    }

    private static Command request(String text) {
        return (Command) new CommandParser().parse(Buffer.buffer(text), 0, text.length());
    }
}
