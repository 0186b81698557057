package io.walrus.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.cli.CliAtServer;
import io.walrus.cli.CliRun;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class BenchCommandsTest extends CliAtServer {

    /** More requests than a test needs. Without a limit, the warm-up takes three seconds. */
    private static final String AMPLE_COUNT = "--count=1000";

    @Test
    void putSendsExactlyAsManyAndReadsThemBack() {
        log.with("t", "of somebody else");

        CliRun run =
                run(
                        "bench",
                        "put",
                        "t",
                        "--count",
                        "1001",
                        "--clients",
                        "3",
                        "--in-flight",
                        "7",
                        "--size",
                        "64",
                        "--verify");

        assertThat(run.exitCode()).as(run.err()).isZero();
        assertThat(log.entries("t")).hasSize(1002);
        assertThat(log.entries("t").get(1).length()).isEqualTo(64);
        assertThat(run.out())
                .contains("p99.9 ms")
                .containsPattern("puts +1,001\n")
                .contains("1,001, none lost, none duplicated, in order")
                .containsPattern("\n *UP TO ms +REQUESTS +%\n")
                .contains("  ##########");
    }

    @Test
    void interruptedLoadReportsWhatItMeasured() throws InterruptedException {
        log.with("t");
        var ended = new AtomicReference<CliRun>();
        var running =
                new Thread(
                        () -> ended.set(run("bench", "put", "t", "--duration", "1h", "--verify")));
        running.start();
        await().until(() -> !log.entries("t").isEmpty());

        running.interrupt();
        running.join();

        assertThat(ended.get().exitCode()).as(ended.get().err()).isZero();
        assertThat(ended.get().out()).contains("puts/s").contains("p99 ms");
        assertThat(ended.get().err())
                .contains("Skipping verification because the benchmark was interrupted");
    }

    @Test
    void putCreatesTheTopicAndMayWriteEmptyEntries() {
        CliRun run = run("bench", "put", "new", "--count", "5", "--size", "0", "-o", "json");

        assertThat(run.exitCode()).isZero();
        assertThat(log.entries("new")).hasSize(5).containsOnly(Buffer.buffer());
        JsonObject json = new JsonObject(run.out());
        assertThat(json.getLong("puts")).isEqualTo(5);
        assertThat(json.getJsonObject("millis").getDouble("p50")).isPositive();
        assertThat(
                        json.getJsonArray("histogram").stream()
                                .mapToLong(one -> ((JsonObject) one).getLong("requests"))
                                .sum())
                .isEqualTo(5);
    }

    @Test
    void rateLimitedLoadSendsAllItsRequests() {
        assertThat(run("bench", "put", "t", "--count", "40", "--rate", "2000").exitCode()).isZero();
        assertThat(log.entries("t")).hasSize(40);
    }

    @Test
    void lostAcknowledgedEntryIsReported() {
        AtomicInteger puts = new AtomicInteger();
        useServer(
                request ->
                        request instanceof Command.Put && puts.incrementAndGet() == 5
                                ? Reply.ok()
                                : log.apply(request));

        CliRun run = run("bench", "put", "t", "--count", "20", "--verify");

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.err()).contains("verification failed: 19 found, 1 lost, 0 duplicated");
    }

    @Test
    void duplicatedEntryIsReported() {
        AtomicInteger puts = new AtomicInteger();
        useServer(
                request -> {
                    if (request instanceof Command.Put && puts.incrementAndGet() == 5) {
                        log.apply(request);
                    }
                    return log.apply(request);
                });

        CliRun run = run("bench", "put", "t", "--count", "20", "--verify", "-o", "json");

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(new JsonObject(run.out()).getJsonObject("read_back").getInteger("doubled"))
                .isOne();
    }

    @Test
    void reorderedEntriesAreReported() {
        useServer(
                request -> {
                    Reply reply = log.apply(request);
                    if (request instanceof Command.Put) {
                        java.util.Collections.reverse(log.entries("t"));
                    }
                    return reply;
                });

        CliRun run = run("bench", "put", "t", "--clients", "1", "--count", "20", "--verify");

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.err())
                .contains("20 found, 0 lost, 0 duplicated")
                .doesNotContain(" 0 out of");
    }

    @Test
    void anEntryOfUnknownOutcomeMayBeThereOrNot() {
        AtomicInteger puts = new AtomicInteger();
        useServer(
                request -> {
                    if (!(request instanceof Command.Put)) {
                        return log.apply(request);
                    }
                    int number = puts.incrementAndGet();
                    if (number != 6) {
                        log.apply(request);
                    }
                    return number == 5 || number == 6
                            ? new Reply.Err(ErrorCode.UNKNOWN, "perhaps")
                            : Reply.ok();
                });

        CliRun run = run("bench", "put", "t", "--count", "20", "--verify");

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.err())
                .contains("2 requests failed, for example with: UNKNOWN perhaps")
                .doesNotContain("verification failed");
        assertThat(run.out()).contains("19, none lost");
    }

    @Test
    void permanentRefusalEndsTheLoad() {
        useServer(
                request ->
                        request instanceof Command.Put
                                ? new Reply.Err(ErrorCode.TOO_LARGE, "an entry may have 9 bytes")
                                : log.apply(request));

        CliRun run = run("bench", "put", "t", AMPLE_COUNT, "--clients", "2");

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.err()).contains("TOO_LARGE an entry may have 9 bytes");
        assertThat(server.received()).hasSizeLessThan(500);
    }

    @Test
    void getTakesUntilTheTopicIsEmpty() {
        log.with("t", "a", "bb", "ccc");

        CliRun run = run("bench", "get", "t", "--clients", "2", "-o", "json");

        assertThat(run.exitCode()).as(run.err()).isZero();
        assertThat(new JsonObject(run.out()).getLong("gets")).isEqualTo(3);
        assertThat(run("get", "t").out()).isEmpty();
    }

    @Test
    void getVerifiesEntriesOfLoadsAndCountsOthers() {
        log.with("t", "of somebody else");
        run("bench", "put", "t", "--count", "300", "--clients", "3", "--size", "20");

        CliRun run =
                run(
                        "bench",
                        "get",
                        "t",
                        AMPLE_COUNT,
                        "--clients",
                        "2",
                        "--in-flight",
                        "5",
                        "--verify");

        assertThat(run.exitCode()).as(run.err()).isZero();
        assertThat(run.out())
                .containsPattern("gets +301\n")
                .contains(
                        "300, none lost, none duplicated, in order; ignored 1 that 'bench put' did not mark");
    }

    @Test
    void getReportsMissingDuplicatedAndReorderedEntries() {
        run("bench", "put", "t", "--clients", "1", "--count", "20", "--size", "64");
        List<Buffer> entries = log.entries("t");
        entries.remove(12);
        entries.set(3, entries.set(4, entries.get(3)));
        entries.add(entries.get(17));

        CliRun run =
                run("bench", "get", "t", AMPLE_COUNT, "--clients", "1", "--verify", "-o", "json");

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(new JsonObject(run.out()).getJsonObject("verified"))
                .isEqualTo(
                        new JsonObject()
                                .put("found", 19)
                                .put("lost", 1)
                                .put("doubled", 1)
                                .put("out_of_order", 1)
                                .put("refused_but_there", 0)
                                .put("unmarked", 0));
    }

    @Test
    void entryDeliveredToTwoConsumersIsReported() {
        run("bench", "put", "t", "--clients", "1", "--count", "10", "--size", "64");
        log.entries("t").add(4, log.entries("t").get(4));

        CliRun run =
                run(
                        "bench",
                        "get",
                        "t",
                        AMPLE_COUNT,
                        "--clients",
                        "2",
                        "--rate",
                        "1000",
                        "--verify");

        assertThat(run.err()).contains("verification failed: 10 found, 0 lost, 1 duplicated");
    }

    @Test
    void getOfAnUnknownTopicIsToldBeforeTheLoadBegins() {
        CliRun run = run("bench", "get", "nope");

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.out()).isEmpty();
        assertThat(run.err()).contains("unknown topic nope");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "bench put",
                "bench put t --clients 0",
                "bench put t --in-flight 0",
                "bench put t --rate -1",
                "bench put t --count 0",
                "bench put t --duration 0s",
                "bench put t --size 19 --verify",
                "bench put t --size 99999999",
                "bench put a/b",
                "bench get t --batch 2001"
            })
    void wrongUsageIsToldBeforeAnythingIsSent(String arguments) {
        CliRun run = CliRun.of(arguments.split(" "));

        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.errLines()).hasSize(2);
    }
}
