package io.walrus.node.security.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import io.walrus.node.options.LoginMethod;
import io.walrus.node.task.Scheduler;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The format and the limits of the audit log, whose thread runs only when a test lets it. */
final class AuditLogTest implements Scheduler {
    private final Queue<Runnable> due = new ArrayDeque<>();
    private final List<Runnable> later = new ArrayList<>();
    private final List<String> actions = new ArrayList<>();
    private final List<String> refusals = new ArrayList<>();
    private final AuditLog log = new AuditLog();
    private final Login login =
            AccessControl.of(Tokens::open).newGate(Origin.of("192.0.2.1")).login();
    private boolean isDiskFull;

    @BeforeEach
    void start() {
        log.start(
                7,
                (lines, areRefusals) -> {
                    if (isDiskFull) {
                        throw new IOException("No space left on device");
                    }
                    (areRefusals ? refusals : actions).addAll(lines);
                },
                this);
    }

    @Test
    void eventIsWrittenOnAnotherThread() {
        log.record(login, "DELETE t", "ok");
        assertThat(actions).isEmpty();
        runDue();
        assertThat(actions)
                .containsExactly(
                        "{'time':'1970-01-01T00:00:01.000Z','node':7,'user':'ANONYMOUS','host':'192.0.2.1','listener':'','action':'DELETE t','outcome':'ok','count':1}"
                                .replace("'", "\""));
    }

    @Test
    void textIsShortenedAndEscaped() {
        String text = "\n\033\u009b\"" + "x".repeat(100_000);
        log.refusedLogin(login.origin(), LoginMethod.SCRAM, text, text);
        log.record(login, text, text);
        runDue();
        assertThat(refusals).hasSize(2).allMatch(line -> line.matches("[ -~]{1,3000}"));
    }

    @Test
    void floodOfRefusalsIsCountedAndDisplacesNothing() {
        for (int i = 0; i < 100_000; i++) {
            log.record(login, "DELETE t", "FORBIDDEN");
            log.refusedLogin(Origin.of("host" + i % 500), LoginMethod.TOKEN, "", "wrong");
        }
        log.record(login, "DELETE t", "ok");
        log.record(
                login,
                "DELETE u",
                AuditLog.outcomeOf(new Reply.Err(ErrorCode.UNKNOWN, "no reply")));
        passMinute();
        assertThat(actions).hasSize(2);
        assertThat(refusals)
                .hasSize(AuditQueue.SOURCES_MAX * (AuditQueue.REFUSALS_PER_SOURCE_MAX + 1) + 1);
        assertThat(countOf(refusals)).isEqualTo(200_000);

        log.record(login, "DELETE next", "FORBIDDEN");
        runDue();
        assertThat(refusals).last().asString().contains("DELETE next");
    }

    @Test
    void eventsThatAFullDiskRefusesAreCountedOnceItHasRoom() {
        isDiskFull = true;
        log.record(login, "DELETE t", "ok");
        log.record(login, "DELETE u", "ok");
        passMinute();
        isDiskFull = false;
        passMinute();
        assertThat(actions).singleElement().asString().contains("lost events", "\"count\":2");
    }

    @Test
    void queueIsBoundedWhileTheDiskHangs() {
        for (int i = 0; i < 5_000; i++) {
            log.record(login, "x".repeat(2_000), "ok");
        }
        passMinute();
        assertThat(actions.size()).isLessThan(4_000);
        assertThat(countOf(actions)).isEqualTo(5_000);
    }

    private static long countOf(List<String> lines) {
        return lines.stream().mapToLong(line -> new JsonObject(line).getLong("count")).sum();
    }

    private void runDue() {
        while (!due.isEmpty()) {
            due.remove().run();
        }
    }

    private void passMinute() {
        runDue();
        due.addAll(later);
        later.clear();
        runDue();
    }

    @Override
    public long nanoTime() {
        return 0;
    }

    @Override
    public long currentTimeMillis() {
        return 1_000;
    }

    @Override
    public void schedule(long delayMillis, Runnable work) {
        (delayMillis == 0 ? due : later).add(work);
    }
}
