package io.walrus.client.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Vertx;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What a connection does with a request that is about to time out. */
class PendingRequestTest {

    @Test
    void noKindOfTakeIsSentJustBeforeItsTimeout() {
        var take = new GroupCommand.Take("t", "g", 1, 1, 1_000, 0);
        Vertx vertx = Vertx.vertx();
        try {
            for (Command command :
                    List.of(
                            take,
                            new GroupCommand.TakeRecords(take),
                            new GroupCommand.TakeAny(take, 0),
                            new GroupCommand.TakeBatches(take, 0, 1))) {
                var request = new PendingRequest(command, 0, 0, 1_000, vertx.getOrCreateContext());

                assertThat(request.isTooLateToTake(99)).as("%s", command).isTrue();
                assertThat(request.isTooLateToTake(100)).as("%s", command).isFalse();
            }
        } finally {
            vertx.close().await();
        }
    }
}
