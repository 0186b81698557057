package io.walrus.cli.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.cli.CliAtServer;
import io.walrus.cli.CliRun;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Retention;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Saying how much of a topic is kept, and seeing what that removes, with a node of an earlier
 * release.
 */
class RetentionCommandsTest extends CliAtServer {

    private static final Retention WEEK = new Retention(604_800_000, 0, 0, false);
    private static final String EXCESS =
            """
            {"segments":3,"entries":3000000,"bytes":3221225472,"first_segment":4,"has_own_rule":%s}""";

    private static final String NOTHING = "{\"segments\":0,\"entries\":0,\"bytes\":0}";

    /** A server with the topic {@code orders}, where the topic and the cluster have that rule. */
    private void useServerWith(String rule, String excess) {
        useServerWithoutPreviews(
                request -> {
                    if (request.equals(new Command.State("a"))) {
                        return Reply.Err.unknownTopic("a");
                    }
                    if (request instanceof Command.State || request instanceof Command.Metrics) {
                        return new Reply.Json("{\"retention\":\"" + rule + "\"}");
                    }
                    if (request instanceof Command.Topics) {
                        return new Reply.Json("[\"orders\"]");
                    }
                    return request instanceof Command.Excess
                            ? new Reply.Json(excess)
                            : new Reply.Ok();
                });
    }

    /** The rules that the server was told to set. */
    private List<String> rulesSet() {
        return server.received().stream()
                .flatMap(
                        request -> {
                            if (request instanceof Command.Keep keep) {
                                return Stream.of(
                                        keep.rule()
                                                .map(Retention::word)
                                                .orElse(Retention.AS_CLUSTER));
                            }
                            return request instanceof Command.KeepAll all
                                    ? Stream.of(all.rule().word())
                                    : Stream.empty();
                        })
                .toList();
    }

    @ParameterizedTest
    @ValueSource(strings = {"topic retention orders", "topic create orders", "cluster retention"})
    void guardForUnreadEntriesStaysUntilItIsTurnedOff(String command) {
        useServerWith("entries=100,unread", NOTHING);

        assertThat(run((command + " --keep-entries 200").split(" ")).err())
                .contains("200 entries, and all unread entries");
        run((command + " --keep-entries 200 --no-keep-unread").split(" "));
        run((command + " --no-keep-unread").split(" "));

        assertThat(rulesSet()).containsExactly("entries=200,unread", "entries=200", "entries=100");
    }

    @ParameterizedTest
    @ValueSource(strings = {"topic retention orders", "topic create orders", "cluster retention"})
    void onlyThePromptAsksBeforeEntriesAreRemoved(String command, @TempDir Path dir) {
        useServerWith("everything", EXCESS.formatted("false"));

        CliRun refused = atPrompt(dir, command + " --keep-age 7d\n\n");
        assertThat(refused.err().replace(",", ""))
                .contains("permanently removes", "3000000", "[y/N]");
        assertThat(rulesSet()).isEmpty();

        atPrompt(dir, command + " --keep-age 7d\ny\n");
        assertThat(atPrompt(dir, command + " --keep-age 7d --yes\n").err()).doesNotContain("[y/N]");
        assertThat(atTerminal("", command + " --keep-age 7d").err()).doesNotContain("[y/N]");
        assertThat(rulesSet()).hasSize(3);
    }

    private CliRun atPrompt(Path dir, String typed) {
        return new CliRun()
                .atTerminal(dir.resolve("history"))
                .input(typed)
                .run("--addr", server.address());
    }

    private CliRun atTerminal(String typed, String command) {
        return new CliRun()
                .atTerminal(Path.of("never-written"))
                .input(typed)
                .run((command + " --addr " + server.address()).split(" "));
    }

    @Test
    void ageWithoutAUnitIsSecondsAndGetsAWarning() {
        useServerWith("everything", NOTHING);

        assertThat(atTerminal("", "topic retention orders --keep-age 7").err())
                .startsWith("warning: --keep-age 7 has no unit and is read as seconds.");
        assertThat(run("topic", "retention", "orders", "--keep-age", "7s").err())
                .doesNotContain("warning");
        assertThat(rulesSet()).containsExactly("age=7000", "age=7000");
    }

    @Test
    void confirmationSaysThatOneLargeSegmentStays() {
        useServerWith(
                "everything", "{\"segments\":0,\"kept_entries\":5000,\"kept_bytes\":1048576}");

        assertThat(run("topic", "retention", "orders", "--keep-entries", "100").err())
                .startsWith(
                        "OK: orders keeps 100 entries. Nothing is removed now. 5,000 entries (1 MiB) remain");
    }

    @Test
    void topicGetsARuleInUnitsThatPeopleType() {
        useServerWith("everything", EXCESS.formatted("false"));

        CliRun run =
                run(
                        "topic",
                        "retention",
                        "orders",
                        "--keep-age",
                        "7d",
                        "--keep-bytes",
                        "10GiB",
                        "--keep-unread");

        assertThat(run.err())
                .isEqualTo(
                        "OK: orders keeps 7d or 10 GiB, and all unread entries. Removing 3 segments with 3,000,000 entries, 3 GiB on each replica.\n");
        assertThat(server.received())
                .endsWith(
                        new Command.Keep(
                                "orders",
                                Optional.of(new Retention(604_800_000, 10L << 30, 0, true))));
    }

    @Test
    void topicGoesBackToTheRuleOfTheClusterOrKeepsEverything() {
        useServerWith("age=5,unread", NOTHING);

        run("topic", "retention", "orders", "--as-cluster");
        assertThat(run("topic", "retention", "orders", "--keep-everything").err())
                .isEqualTo("OK: orders keeps everything\n");

        assertThat(rulesSet()).containsExactly("as-cluster", "everything");
    }

    @Test
    void trialAsksAndChangesNothing() {
        useServerWithoutPreviews(request -> new Reply.Json(EXCESS.formatted("false")));

        assertThat(run("topic", "retention", "orders", "--keep-age", "7d", "--dry-run").out())
                .isEqualTo(
                        "would remove 3 segments with 3,000,000 entries, 3 GiB on each replica\n");

        assertThat(changesReceived()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"unread,config orders --no-compact", "age=5,retention orders --as-cluster"})
    void compactedTopicKeepsItsKeys(String rule, String command) {
        var state = new Reply.Json("{\"compaction\":\"on\",\"retention\":\"" + rule + "\"}");
        useServerWithoutPreviews(request -> request instanceof Command.State ? state : Reply.ok());

        assertThat(run(("topic " + command).split(" ")).exitCode()).isZero();

        assertThat(changesReceived())
                .startsWith(new Command.Keep("orders", Optional.of(Retention.EVERYTHING)));
    }

    @Test
    void ruleInForceIsShown() {
        useServerWithoutPreviews(
                request ->
                        new Reply.Json(
                                "{\"retention\":\"age=5400000\",\"retention_of\":\"topic\"}"));

        assertThat(run("topic", "retention", "orders").out())
                .isEqualTo("orders keeps 1h30m (its own rule)\n");
        assertThat(run("cluster", "retention").out())
                .isEqualTo("topics without a rule of their own keep 1h30m\n");
    }

    @Test
    void clusterGetsARuleAndATrialListsTheTopicsThatItIsFor() {
        useServerWithoutPreviews(
                request -> {
                    if (request instanceof Command.Topics) {
                        return new Reply.Json("[\"clicks\",\"own\"]");
                    }
                    if (request instanceof Command.Metrics) {
                        return new Reply.Json("{}");
                    }
                    return request instanceof Command.Excess asked
                            ? new Reply.Json(EXCESS.formatted(asked.topic().equals("own")))
                            : new Reply.Ok();
                });

        assertThat(run("cluster", "retention", "--keep-age", "7d", "--dry-run").out())
                .isEqualTo(
                        """
                        TOPIC   SEGMENTS  ENTRIES       BYTES
                        clicks         3  3000000  3221225472
                        """);
        assertThat(run("cluster", "retention", "--keep-age", "7d").exitCode()).isZero();
        assertThat(server.received()).endsWith(new Command.KeepAll(WEEK));
    }

    @Test
    void trialThatFindsNothingSaysSo() {
        useServerWithoutPreviews(
                request ->
                        new Reply.Json(
                                request instanceof Command.Topics
                                        ? "[\"clicks\"]"
                                        : "{\"segments\":0,\"entries\":0,\"bytes\":0}"));

        assertThat(run("topic", "retention", "clicks", "--keep-unread", "--dry-run").out())
                .isEqualTo("would remove nothing\n");
        assertThat(run("cluster", "retention", "--keep-unread", "--dry-run").err())
                .endsWith("would remove nothing\n");
    }

    @Test
    void createSetsTheRuleOfEachNewTopic() {
        useServerWith("everything", NOTHING);

        assertThat(run("topic", "create", "a", "--keep-entries", "1000").err()).isEqualTo("OK\n");

        assertThat(server.received())
                .containsSubsequence(
                        new Command.Register("a"),
                        new Command.Keep("a", Optional.of(new Retention(0, 0, 1_000, false))));
    }

    @Test
    void listOfCursorsSaysWhoMissedEntries() {
        useServerWithoutPreviews(
                request -> {
                    if (request instanceof Command.PlaceAt) {
                        return new Reply.Place(4, 5);
                    }
                    return new Reply.Json(
                            request instanceof Command.Cursors
                                    ? "{\"late\":{\"segment\":1,\"offset\":4},\"new\":{\"segment\":4,\"offset\":1}}"
                                    : "{\"current_segment\":4,\"first_segment\":3,\"sealed_segments\":{\"3\":10},"
                                            + "\"removed_segments\":{\"1\":10,\"2\":10}}");
                });

        assertThat(run("cursor", "list", "orders").out())
                .isEqualTo(
                        """
                        CURSOR  SEGMENT  OFFSET  BEHIND  MISSED
                        late          1       4      15      16
                        new           4       1       4       0
                        """);
    }

    @Test
    void wrongValueIsAUsageErrorBeforeAnythingIsSent() {
        assertThat(run("topic", "retention", "t", "--keep-bytes", "much").errLines().get(0))
                .isEqualTo("walrus: --keep-bytes must be a size such as 10GiB or 500MB, got much");
        assertThat(run("topic", "retention", "t", "--keep-entries", "0").exitCode()).isEqualTo(2);
        assertThat(run("topic", "retention", "t", "--keep-age", "soon").exitCode()).isEqualTo(2);
        assertThat(run("topic", "retention", "t", "--keep-everything", "--keep-unread").exitCode())
                .isEqualTo(2);
        assertThat(run("topic", "retention", "t", "--as-cluster", "--keep-unread").exitCode())
                .isEqualTo(2);
        assertThat(server.received()).isEmpty();
    }
}
