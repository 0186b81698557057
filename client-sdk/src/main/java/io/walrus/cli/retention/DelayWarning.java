package io.walrus.cli.retention;

import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.protocol.Command;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Retention;
import io.walrus.protocol.TopicRecord;
import io.walrus.report.TopicState;
import java.time.Instant;
import java.util.function.Consumer;

/** Warns once if a topic's retention may remove an entry before any group may deliver it. */
public final class DelayWarning {

    private final String topic;
    private final Retention rule;
    private final Consumer<String> notes;
    private boolean hasWarned;

    /**
     * @param state the reply to STATE for the topic or partition
     */
    public DelayWarning(String name, TopicState state, Consumer<String> notes) {
        this.topic = Partition.of(name).topic();
        this.rule = RetentionText.ruleIn(state.retention());
        this.notes = notes;
    }

    /** Asks for the topic's rule if there is a not-before time. A refusal is left to the append. */
    public static void check(WalrusCommand root, String name, long notBeforeMillis) {
        if (notBeforeMillis != TopicRecord.NO_TIME
                && root.connection().ask(new Command.State(name)) instanceof Reply.Json state) {
            new DelayWarning(name, ServerConnection.report(state, TopicState.class), root::note)
                    .check(notBeforeMillis);
        }
    }

    public void check(long notBeforeMillis) {
        if (hasWarned || rule.unread() || notBeforeMillis == TopicRecord.NO_TIME) {
            return;
        }
        long delayMillis = notBeforeMillis - System.currentTimeMillis();
        boolean expires = rule.ageMillis() > 0 && delayMillis >= rule.ageMillis();
        boolean mayBePushedOut = delayMillis > 0 && (rule.bytes() > 0 || rule.entries() > 0);
        if (expires || mayBePushedOut) {
            hasWarned = true;
            // A rule is replaced as a whole, so --keep-unread alone would drop the limits.
            notes.accept(
                    "warning: %s keeps only %s, so an entry that is due at %s may be removed before a group delivers it%s; with 'walrus topic retention %1$s', raise the limits or repeat them with --keep-unread"
                            .formatted(
                                    topic,
                                    RetentionText.kept(rule),
                                    Instant.ofEpochSecond(notBeforeMillis / 1_000),
                                    expires ? "" : " if newer entries fill that limit"));
        }
    }
}
