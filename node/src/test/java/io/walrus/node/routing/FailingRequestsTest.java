package io.walrus.node.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.task.TopicFailure;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Requests count as stuck only while they keep failing through no fault of the client. */
final class FailingRequestsTest {

    private static final Reply NO_LEADER = new Reply.Err(ErrorCode.NO_LEADER, "try again");
    private static final Command.Get GET = new Command.Get("orders");

    private long seconds;
    private final FailingRequests failing =
            new FailingRequests(
                    () -> TimeUnit.SECONDS.toNanos(seconds), TimeUnit.SECONDS.toNanos(5));

    private void answer(Command.OnTopic command, int afterSeconds, Reply reply) {
        long dueNanos = failing.dueNanos(command.waitMillis());
        seconds += afterSeconds;
        failing.ended(
                command.topic(),
                command.verb().name(),
                dueNanos,
                reply instanceof Reply.Err err ? err : null);
    }

    @Test
    void retriesAreStuckAfterFourSecondsUntilTheSameRequestSucceeds() {
        answer(GET, 3, NO_LEADER);
        assertThat(failing.stuck()).isEmpty();

        answer(GET, 1, NO_LEADER);
        answer(new Command.Peek("orders"), 0, Reply.empty());
        assertThat(failing.stuck())
                .extracting(TopicFailure::cause)
                .containsExactly("GET on orders: NO_LEADER try again");

        answer(GET, 0, Reply.empty());
        assertThat(failing.stuck()).isEmpty();
    }

    @Test
    void clientThatHasLeftIsForgotten() {
        answer(GET, 5, NO_LEADER);
        seconds += 8;
        answer(GET, 0, NO_LEADER);

        assertThat(failing.stuck()).isEmpty();
    }

    @Test
    void mistakesOfTheClientAndLongPollsDoNotCount() {
        answer(GET, 5, Reply.Err.unknownTopic("orders"));
        answer(new Command.Wait("orders", 0, 0, 30_000), 29, NO_LEADER);

        assertThat(failing.stuck()).isEmpty();
    }

    @Test
    void numberOfRememberedRequestsIsLimited() {
        for (int round = 0; round < 2; round++) {
            for (int topic = 0; topic < 5_000; topic++) {
                answer(new Command.Get("t" + topic), 0, NO_LEADER);
            }
            seconds += 4;
        }

        assertThat(failing.stuck()).hasSize(1_000);
    }
}
