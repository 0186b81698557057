package io.walrus.node.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.walrus.node.CliResult;
import io.walrus.node.junit.WalrusExtension;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** A change says what it will destroy, before it does. */
@Tag("slow")
class CommandLineChangesTest {

    @RegisterExtension private static final WalrusExtension WALRUS = WalrusExtension.nodes(2);

    private static final AtomicInteger TOPICS = new AtomicInteger();
    @TempDir private Path dir;
    private final String topic = "changed" + TOPICS.incrementAndGet();

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
        --compress                        | topic create T --compact                  | all but the latest record
        --compress                        | topic config T --compact                  | all but the latest record
        --keep-age 1d                     | topic config T --compact                  | also remove the latest record
        --compact                         | topic retention T --keep-age 1d           | also remove the latest record
        --compact                         | topic config T --tombstone-retention 1s   | after 1s instead of 1d
        --compact --min-compaction-lag 1h | topic config T --min-compaction-lag 1m    | 1m instead of 1h
        --compact                         | topic partitions T 2                      | nor a tombstone
        --keep-age 1d                     | topic retention T --keep-unread           | have passed them
        --keep-age 1d --keep-unread       | topic retention T --no-keep-unread        | no longer be protected
        --compress                        | topic replicas T 1                        | 1 replica instead of 2
        --compress                        | topic reads T at-least-once               | an entry twice
        --compress                        | group create T g --deliveries 1           | delivery limit to 1
        --compress                        | group create T g --dead-letters elsewhere | no longer redrive
        """)
    void personIsAskedAndAScriptIsWarned(String options, String change, String warning) {
        create(options);
        if (change.startsWith("group")) {
            run("group create T g");
        }

        assertThat(run(change + " --dry-run").err()).contains(warning);
        assertThat(declineAtPrompt(change)).contains(warning, "[y/N]", "nothing was changed");
        CliResult script = type(change, "");
        if (change.endsWith("--compact")) {
            assertThat(script.failedWith(1)).contains("[y/N]");
            script = run(change);
        }
        assertThat(script.succeeded().err()).contains("warning: ", warning).doesNotContain("[y/N]");
        assertThat(type(change, "").succeeded().err()).doesNotContain("warning");
    }

    @Test
    void refusedCreateChangesNoOtherSettingEither() {
        create("--compress");

        assertThat(type("topic create T --replicas 1 --keep-age 1d --compact", "\n").failedWith(1))
                .contains("already exists");

        assertThat(run("state T").out()).contains("\"replicas_wanted\":2", "\"everything\"");
    }

    @Test
    void cursorSkipAsksOnlyAtThePrompt() {
        create("--compress");

        assertThat(declineAtPrompt("cursor skip T end")).contains("[y/N]");
        assertThat(run("get T").out()).isNotEmpty();

        type("cursor skip T end", "").succeeded();
        assertThat(run("get T").out()).isEmpty();
    }

    @Test
    void trimAsksAtATerminal() {
        create("--compact --keep-unread");

        assertThat(type("topic trim T offset:2", "\n").failedWith(1))
                .contains("removes 2 entries", "loses every key", "does not protect");
        assertThat(run("tail T").rows()).hasSize(3);
        type("topic trim T offset:2", "y\n").succeeded();
        assertThat(run("tail T").rows()).hasSize(1);
    }

    @Test
    void dryRunCountsWhatRetentionAndCompactionPlan() {
        create("--partitions 2");
        run("topic roll T");
        run("put T --record-key a 4");

        assertThat(run("topic retention T --keep-entries 1 --dry-run").out())
                .startsWith("would remove 1 segment with 3 entries");
        assertThat(run("cluster retention --keep-entries 1 --dry-run").rows())
                .anyMatch(row -> row.startsWith(topic + " 1 3 "));
        assertThat(run("topic config T --compact --dry-run").out())
                .startsWith("would compact 3 of the 4 entries");
        assertThat(run("topic config T --compact --min-compaction-lag 1h --dry-run").out())
                .startsWith("would compact 0 of the 4 entries");
        assertThat(run("cluster replicas 1 --dry-run").err()).contains("1 replica instead of 2");
    }

    @Test
    void readersHoldCompactionBackUntilItIsTurnedOff() {
        create("--keep-age 1d");
        run("topic create T --compact --keep-unread");

        for (String change : List.of("--as-cluster", "--keep-everything")) {
            assertThat(run("topic retention T " + change).err()).doesNotContain("warning");
            assertThat(run("state T").out()).contains("\"retention\":\"unread\"");
        }
        assertThat(type("topic config T --no-compact", "").succeeded().err())
                .doesNotContain("warning");
        assertThat(run("topic retention T").out()).contains("keeps everything");
    }

    @Test
    void writeWithoutARecordKeyGetsAWarning() {
        create("--compact");
        String warning = "without a record key";
        assertThat(logOf("put T --record-key a 5")).noneMatch(line -> line.contains(warning));
        assertThat(logOf("put T x")).anyMatch(line -> line.contains(warning));

        for (String write : List.of("put T x", "put T --key a x", "put T -", "topic import T -")) {
            assertThat(run(write, "{\"text\":\"x\"}\n".repeat(2)).err()).containsOnlyOnce(warning);
        }
        assertThat(logOf("put T x")).noneMatch(line -> line.contains(warning));
    }

    @Test
    void nodeLogsAChangeButNotItsDryRun() {
        create("--compress");

        for (String change :
                List.of(
                        "config T --compact",
                        "replicas T 1",
                        "retention T --keep-age 1d",
                        "purge T",
                        "partitions T 2")) {
            assertThat(logOf("topic " + change + " --dry-run")).noneMatch(this::isChange);
            assertThat(loggedChange("topic " + change + " --yes")).startsWith("WARN");
        }
    }

    @Test
    void settingUpANewTopicLogsNoWarning() {
        assertThat(logOf("topic create T --compact")).noneMatch(this::isChange);
        run("topic config T --no-compact");
        for (String change :
                List.of("config T --compact", "partitions T 2", "retention T --keep-age 1d")) {
            assertThat(loggedChange("topic " + change)).startsWith("INFO");
        }

        run("put T@1 x");

        assertThat(loggedChange("topic retention T --keep-age 1h")).startsWith("WARN");
    }

    private boolean isChange(String line) {
        return line.contains("A client has requested a change") && line.contains(topic);
    }

    private String loggedChange(String line) {
        return logOf(line, all -> all.stream().anyMatch(this::isChange)).stream()
                .filter(this::isChange)
                .findFirst()
                .orElseThrow();
    }

    private List<String> logOf(String line) {
        return logOf(line, all -> true);
    }

    private List<String> logOf(String line, Predicate<List<String>> isComplete) {
        var lines = new ListAppender<ILoggingEvent>();
        lines.list = new CopyOnWriteArrayList<>();
        var logger = (Logger) LoggerFactory.getLogger("io.walrus.node");
        Level level = logger.getLevel();
        lines.start();
        logger.setLevel(Level.INFO);
        logger.addAppender(lines);
        try {
            run(line);
            return await().until(
                            () ->
                                    lines.list.stream()
                                            .map(
                                                    one ->
                                                            one.getLevel()
                                                                    + " "
                                                                    + one.getFormattedMessage())
                                            .toList(),
                            isComplete);
        } finally {
            logger.detachAppender(lines);
            logger.setLevel(level);
        }
    }

    private void create(String options) {
        assertThat(run("topic create T " + options).err()).isEqualTo("OK\n");
        run("put T - --key-separator :", "a:1\na:2\na:3\n");
    }

    private CliResult run(String line) {
        return run(line, "");
    }

    private CliResult run(String line, String input) {
        return CliResult.of(address(), line.replace("T", topic), input).succeeded();
    }

    private CliResult type(String line, String typed) {
        return CliResult.atTerminal(address(), line.replace("T", topic), typed, dir);
    }

    private String declineAtPrompt(String line) {
        return type("", line.replace("T", topic) + "\nn\n").err();
    }

    private static String address() {
        return WALRUS.addresses().split(",", -1)[0];
    }
}
