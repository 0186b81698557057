package io.walrus.client.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.client.connection.RequestOrder.Category;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RequestOrderTest {

    private static final Command DELETE = new Command.Delete("t");

    private final RequestOrder<String> order = new RequestOrder<>();

    @Test
    void takeDelaysItsOwnPartitionAndChangesOnlyOnOtherConnections() {
        var ticket = order.start(take("t"), "one");

        assertThat(order.mayStart(take("t@1"), "two")).isTrue();
        assertThat(order.mayStart(take("t@0"), "two")).isFalse();
        assertThat(order.mayStart(DELETE, "two")).isFalse();
        assertThat(order.mayStart(DELETE, "one")).isTrue();
        ticket.release();
        assertThat(order.mayStart(DELETE, "two")).isTrue();
    }

    @Test
    void rejectionsAndExcusesGoToTheLeaderLikeOtherWork() {
        var receipts = List.of(new Receipt(1, 0, 1));

        assertThat(Category.of(new GroupCommand.Reject("t", "g", receipts)))
                .isEqualTo(Category.WORK);
        assertThat(Category.of(new GroupCommand.Excuse("t", "g", 0, receipts)))
                .isEqualTo(Category.WORK);
    }

    @Test
    void readDelaysNeitherQueriesNorCommits() {
        order.start(new Command.Read("t", 1, 0, 1), "one");

        assertThat(order.mayStart(new Command.State("t"), "two")).isTrue();
        assertThat(order.mayStart(new Command.Commit("t", "c", 1, 0), "two")).isTrue();
        assertThat(order.mayStart(DELETE, "two")).isFalse();
    }

    @Test
    void readThatGaveWayDelaysOnlyItsSharedCursor() {
        order.start(new Command.Get("t"), "one");
        order.readsOn("one").forEach(ticket -> ticket.giveWay());

        assertThat(order.mayStart(DELETE, "two")).isTrue();
        assertThat(order.mayStart(new Command.Get("t@1"), "two")).isFalse();
    }

    private static Command take(String partition) {
        return new GroupCommand.Take(partition, "g", 1, 1_000, 30_000, 0);
    }
}
