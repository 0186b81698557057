package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import java.util.List;
import java.util.stream.Stream;

/**
 * PREVIEW, which reports what some changes would do to a topic, without making them. Each change is
 * written as its request without the topic, and semicolons separate them, as in {@code PREVIEW
 * orders KEEP age=60000;REPLICAS 1}.
 *
 * <p>The JSON reply has these keys:
 *
 * <ul>
 *   <li>{@code changes} is false if everything would stay as it is.
 *   <li>{@code ended} lists the guarantees that would end. Each has a stable name under {@code
 *       guarantee}, and a {@code message} for people.
 *   <li>{@code retention} and {@code has_own_rule} describe the rule that would apply.
 *   <li>{@code segments}, {@code entries} and {@code bytes} would be removed now, and {@code
 *       kept_entries} and {@code kept_bytes} would remain. Numbers of entries are upper bounds. A
 *       trim has only those, and a change that removes and ends nothing may have no counts.
 *   <li>A trim would stop at {@code trim_offset}. If an open transaction begins there, {@code
 *       open_transaction} is its number.
 *   <li>For a move, the group would skip {@code entries} and deliver {@code kept_entries}.
 *   <li>{@code compactable_entries} is the number of entries that compaction would examine now.
 *   <li>{@code complete} is false if the counts leave out a partition, such as one without a
 *       leader.
 * </ul>
 *
 * @param changes up to eight of KEEP, KEEPALL, CONFIG, REPLICAS, FACTOR, READS and PARTS in their
 *     order, or one TRIM, GROUPSET or GROUPMOV for a partition
 */
public record PreviewCommand(String topic, List<Command> changes) implements Command.OnRecords {

    private static final int CHANGES_MAX = 8;
    private static final List<Verb> FOR_TOPIC =
            List.of(
                    Verb.KEEP,
                    Verb.KEEPALL,
                    Verb.CONFIG,
                    Verb.REPLICAS,
                    Verb.FACTOR,
                    Verb.READS,
                    Verb.PARTS);
    private static final List<Verb> FOR_PARTITION =
            List.of(Verb.TRIM, Verb.GROUPSET, Verb.GROUPMOV);
    private static final String EXPECTED =
            "expected up to %d of %s, or one of %s"
                    .formatted(CHANGES_MAX, FOR_TOPIC, FOR_PARTITION);

    public PreviewCommand {
        TopicName.check(topic);
        changes = List.copyOf(changes);
        List<Verb> verbs = changes.stream().map(Command::verb).toList();
        boolean isAllowed =
                FOR_TOPIC.containsAll(verbs)
                        || (verbs.size() == 1 && FOR_PARTITION.containsAll(verbs));
        if (verbs.isEmpty() || verbs.size() > CHANGES_MAX || !isAllowed) {
            throw new IllegalArgumentException(EXPECTED + ", got " + verbs);
        }
        for (Command change : changes) {
            if (change instanceof PinnedCommand
                    || (change instanceof OnTopic named && !named.topic().equals(topic))) {
                throw new IllegalArgumentException(
                        "expected changes of %s without a prefix, got %s".formatted(topic, change));
            }
        }
    }

    /** Returns whether the changes apply to all partitions of the topic. */
    public boolean isTopicWide() {
        return FOR_TOPIC.contains(changes.get(0).verb());
    }

    static PreviewCommand parse(String topic, String text) {
        return new PreviewCommand(
                topic,
                Stream.of(text.split(";", CHANGES_MAX + 1))
                        .map(change -> parseChange(topic, change))
                        .toList());
    }

    /** The verb is checked first, so that nested previews cannot exhaust the stack. */
    private static Command parseChange(String topic, String change) {
        Verb verb =
                Stream.concat(FOR_TOPIC.stream(), FOR_PARTITION.stream())
                        .filter(known -> change.startsWith(known + " "))
                        .findFirst()
                        .orElseThrow(
                                () ->
                                        new IllegalArgumentException(
                                                EXPECTED
                                                        + " with their arguments, got "
                                                        + ConfigCommand.shown(change)));
        String name = OnTopic.class.isAssignableFrom(verb.kind()) ? " " + topic : "";
        Buffer body = Buffer.buffer(verb + name + change.substring(verb.name().length()));
        Request parsed = new CommandParser().parse(body, 0, body.length());
        if (parsed instanceof CommandRefused refused) {
            throw new IllegalArgumentException(refused.message());
        }
        return (Command) parsed;
    }

    String text() {
        Buffer text = Buffer.buffer();
        for (Command change : changes) {
            change.verb().write(change, text.appendString(";" + change.verb()));
        }
        return text.toString().substring(1);
    }
}
