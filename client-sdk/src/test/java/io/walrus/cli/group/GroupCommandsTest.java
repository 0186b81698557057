package io.walrus.cli.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.CliAtServer;
import io.walrus.cli.CliRun;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Request;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GroupCommandsTest extends CliAtServer {

    private static final String START = "\"start_segment\":2,\"start_offset\":5,";
    private static final Receipt RECEIPT = new Receipt(1, 7, 2);

    @Test
    void createSendsSettingsAndTheDefaultTopicOfDeadLetters() {
        useGroup(new Reply.Err(ErrorCode.NO_GROUP, "no such group"));

        assertThat(run("group", "create", "t", "g", "--from", "2:5", "--deliveries", "3").err())
                .isEqualTo("OK\n");
        assertThat(server.received()).endsWith(new GroupCommand.Set("t", "g", 2, 5, 3, "t.g.dead"));

        assertThat(run("group", "create", "t", "g", "--by-key").exitCode()).isZero();
        assertThat(server.received())
                .endsWith(
                        new GroupCommand.SetByKey(
                                new GroupCommand.Set("t", "g", 1, 0, 10, "t.g.dead")));
    }

    @Test
    void createKeepsTheSettingsThatAreNotGiven() {
        useGroup(existingGroup(""));

        assertThat(run("group", "create", "t", "g", "--deliveries", "10").err()).isEqualTo("OK\n");
        assertThat(server.received()).endsWith(new GroupCommand.Set("t", "g", 1, 0, 10, "letters"));
        run("group", "create", "t", "g", "--dead-letters", "other");
        assertThat(server.received()).endsWith(new GroupCommand.Set("t", "g", 1, 0, 3, "other"));
    }

    @Test
    void createChangesNothingIfTheSettingsCannotBeRead() {
        useGroup(new Reply.Err(ErrorCode.INTERNAL, "broken"));

        assertThat(run("group", "create", "t", "g").exitCode()).isOne();
        assertThat(server.received()).hasOnlyElementsOfType(GroupCommand.State.class);
    }

    @ParameterizedTest
    @CsvSource({"true,beginning", "true,2:6", "true,9:0", "false,9:0"})
    void createRefusesToMoveAGroup(boolean isStartKnown, String from) {
        useGroup(existingGroup(isStartKnown ? START : ""));

        CliRun run = run("group", "create", "t", "g", "--from", from, "--deliveries", "1");

        assertThat(run.exitCode()).isOne();
        assertThat(run.err())
                .contains(
                        "is at 3:7", "nothing was changed", "walrus group move t g POSITION --yes");
        assertThat(server.received())
                .hasOnlyElementsOfTypes(Command.State.class, GroupCommand.State.class);
    }

    @ParameterizedTest
    @CsvSource({"true,2:5", "true,-1h", "false,beginning"})
    void repeatedCreateSucceedsAndSaysThatTheGroupStays(boolean isStartKnown, String from) {
        useGroup(existingGroup(isStartKnown ? START : ""));

        CliRun run = run("group", "create", "t", "g", "--from=" + from);

        assertThat(run.exitCode()).isZero();
        assertThat(run.err()).contains("was not applied", "stays at 3:7").doesNotContain("OK");
    }

    private static Reply existingGroup(String start) {
        return new Reply.Json(
                "{"
                        + start
                        + "\"segment\":3,\"offset\":7,\"max_deliveries\":3,\"dead_letter_topic\":\"letters\"}");
    }

    private void useGroup(Reply state) {
        useServerWithoutPreviews(
                request -> {
                    if (request instanceof GroupCommand.State) {
                        return state;
                    }
                    if (request instanceof Command.State) {
                        return new Reply.Json("{}");
                    }
                    return request instanceof GroupCommand ? Reply.ok() : new Reply.Place(4, 0);
                });
    }

    @Test
    void listShowsHowEachGroupGetsOn() {
        useServerWithoutPreviews(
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
    void takeRepeatsAnAcknowledgementWithAnUnknownOutcome() {
        var acks = new AtomicInteger();
        useServerWithoutRecords(
                request ->
                        ((Command) request).unpinned() instanceof GroupCommand.Acknowledge
                                        && acks.incrementAndGet() < 3
                                ? new Reply.Err(ErrorCode.UNKNOWN, "failover")
                                : oneEntry(request));

        assertThat(run("group", "take", "t", "g").exitCode()).isZero();
        assertThat(acks).hasValue(3);
    }

    @Test
    void takeWritesEntriesAndThenAcknowledgesThem() {
        useServerWithoutRecords(GroupCommandsTest::oneEntry);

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
        useServerWithoutPreviews(
                request -> new Reply.Json("{\"returned\":" + left[asked[0]++] + "}"));

        assertThat(run("group", "redrive", "t", "g").err()).isEqualTo("OK 5 entries\n");
    }

    @Test
    void deleteWantsAYesAndAWrongNameIsAUsageError() {
        useServerWithoutPreviews(request -> Reply.ok());

        assertThat(run("group", "delete", "t", "g").err()).contains("--yes");
        assertThat(run("group", "delete", "t", "g", "--yes").exitCode()).isZero();
        CliRun wrong = run("group", "take", "t", "a b");
        assertThat(wrong.exitCode()).isEqualTo(2);
        assertThat(wrong.err()).contains("GROUP: a name must be");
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
