package io.walrus.client.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.RecordCommand.WaitAny;
import java.util.List;
import org.junit.jupiter.api.Test;

final class LongPollsTest {

    @Test
    void onlyTheWaitIsShortened() {
        assertThat(pollsOf(900))
                .map(poll -> LongPolls.waitingAtMost(poll, 40))
                .isEqualTo(pollsOf(40));
        assertThat(pollsOf(900))
                .map(poll -> LongPolls.waitingAtMost(poll, -5))
                .isEqualTo(pollsOf(0));
        assertThat(pollsOf(30))
                .map(poll -> LongPolls.waitingAtMost(poll, 40))
                .isEqualTo(pollsOf(30));
    }

    private static List<Command> pollsOf(int millis) {
        var take = new GroupCommand.Take("t", "g", 2, 1_000, 30_000, millis);
        return List.of(
                new Command.Wait("t", 3, 4, millis),
                new WaitAny("t", millis, List.of(WaitAny.place(1, 3, 4))),
                take,
                new GroupCommand.TakeRecords(take),
                new PinnedCommand(7, 8, new GroupCommand.TakeAny(take, 5)));
    }
}
