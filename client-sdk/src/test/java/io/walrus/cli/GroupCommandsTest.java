package io.walrus.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Request;
import java.util.List;
import org.junit.jupiter.api.Test;

class GroupCommandsTest extends CliAtServer {

    private static final Receipt RECEIPT = new Receipt(1, 7, 2);

    @Test
    void createSendsSettingsAndTheDefaultTopicOfDeadLetters() {
        useServer(request -> Reply.ok());

        assertThat(run("group", "create", "t", "g", "--from", "2:5", "--deliveries", "3").err())
                .isEqualTo("OK\n");
        assertThat(server.received())
                .containsExactly(new GroupCommand.Set("t", "g", 2, 5, 3, "t.g.dead"));

        assertThat(run("group", "create", "t", "g", "--by-key").exitCode()).isZero();
        assertThat(server.received())
                .endsWith(
                        new GroupCommand.SetByKey(
                                new GroupCommand.Set("t", "g", 1, 0, 10, "t.g.dead")));
    }

    @Test
    void listShowsHowEachGroupGetsOn() {
        useServer(
                request ->
                        request instanceof GroupCommand.Names
                                ? new Reply.Json("[\"g\"]")
                                : new Reply.Json(
                                        """
                                        {"group":"g","waiting":1,"taken":2,"overdue":3,\
                                        "redelivered":4,"dead_letters":5,"missed":6,"oldest_millis":61000,"by_key":true}"""));

        assertThat(run("group", "list", "t").out())
                .isEqualTo(
                        """
                        GROUP  WAITING  TAKEN  OVERDUE  REDELIVERED  DEAD  MISSED  OLDEST  ORDER
                        g            1      2        3            4     5       6     61s  by key
                        """);
    }

    @Test
    void takeWritesEntriesAndThenAcknowledgesThem() {
        useServer(GroupCommandsTest::oneEntry);

        assertThat(run("group", "take", "t", "g").out()).isEqualTo("hello\n");
        assertThat(server.received())
                .endsWith(
                        new PinnedCommand(
                                4, 5, new GroupCommand.Acknowledge("t", "g", List.of(RECEIPT))));
        assertThat(run("group", "take", "t", "g", "--give-back").out()).isEqualTo("hello\n");
        assertThat(server.received())
                .endsWith(
                        new PinnedCommand(
                                4,
                                5,
                                new GroupCommand.GiveBack(
                                        "t", "g", 0, List.of(RECEIPT.because("by hand")))));
    }

    @Test
    void redriveAsksUntilNothingMoreComesBack() {
        var left = new int[] {3, 2, 0};
        var asked = new int[1];
        useServer(request -> new Reply.Json("{\"returned\":" + left[asked[0]++] + "}"));

        assertThat(run("group", "redrive", "t", "g").err()).isEqualTo("OK 5 entries\n");
    }

    @Test
    void deleteWantsAYesAndAWrongNameIsAUsageError() {
        useServer(request -> Reply.ok());

        assertThat(run("group", "delete", "t", "g").err()).contains("--yes");
        assertThat(run("group", "delete", "t", "g", "--yes").exitCode()).isZero();
        CliRun wrong = run("group", "take", "t", "a b");
        assertThat(wrong.exitCode()).isEqualTo(2);
        assertThat(wrong.err()).contains("GROUP: a name is");
        assertThat(run("group", "take", "t", "g", "-n", "0").err()).contains("1 to 2000 entries");
    }

    private static Reply oneEntry(Request request) {
        if (request instanceof GroupCommand.State) {
            return new Reply.Json("{\"topic_id\":4,\"group_id\":5}");
        }
        return ((Command) request).unpinned() instanceof GroupCommand.Take
                ? new Reply.Entries(List.of(RECEIPT.with(Buffer.buffer("hello"))))
                : Reply.ok();
    }
}
