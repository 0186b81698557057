package io.walrus.cli;

import io.vertx.core.json.JsonObject;
import io.walrus.protocol.Command;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Retention;
import io.walrus.protocol.TopicRecord;
import io.walrus.text.TimeSpan;
import java.time.Duration;
import java.time.Instant;
import java.util.function.Consumer;

/** Warns once if a topic's retention removes an entry before any group may deliver it. */
final class DelayWarning {

    private final String topic;
    private final Retention rule;
    private final Consumer<String> notes;
    private boolean hasWarned;

    /**
     * @param state the reply to STATE for the topic or partition
     */
    DelayWarning(String name, JsonObject state, Consumer<String> notes) {
        this.topic = Partition.of(name).topic();
        this.rule = RetentionChange.ruleIn(state);
        this.notes = notes;
    }

    /** Asks for the topic's rule if there is a not-before time. A refusal is left to the append. */
    static void check(WalrusCommand root, String name, long notBeforeMillis) {
        if (notBeforeMillis != TopicRecord.NO_TIME
                && root.connection().ask(new Command.State(name)) instanceof Reply.Json state) {
            new DelayWarning(name, StateTable.parse(state), root::note).check(notBeforeMillis);
        }
    }

    void check(long notBeforeMillis) {
        if (hasWarned
                || rule.ageMillis() <= 0
                || rule.unread()
                || notBeforeMillis - System.currentTimeMillis() < rule.ageMillis()) {
            return;
        }
        hasWarned = true;
        notes.accept(
                "warning: %s keeps entries for %s, so an entry that is due at %s may be removed before a group delivers it; raise the limit or add --keep-unread with 'walrus topic retention %1$s'"
                        .formatted(
                                topic,
                                TimeSpan.text(Duration.ofMillis(rule.ageMillis())),
                                Instant.ofEpochSecond(notBeforeMillis / 1_000)));
    }
}
