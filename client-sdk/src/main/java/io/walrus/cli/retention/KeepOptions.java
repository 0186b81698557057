package io.walrus.cli.retention;

import io.walrus.cli.command.Preview;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.input.DurationConverter;
import io.walrus.protocol.Retention;
import io.walrus.text.ByteSize;
import java.time.Duration;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** The options that say how much of a topic is kept. */
public final class KeepOptions {

    /** The rule that {@code --keep-unread} sets without a limit. */
    public static final Retention UNREAD = new Retention(0, 0, 0, true);

    @Option(
            names = "--keep-age",
            paramLabel = "TIME",
            converter = AgeConverter.class,
            description = "Remove entries older than this, such as 7d or 12h.")
    private Age age;

    @Option(
            names = "--keep-bytes",
            paramLabel = "SIZE",
            description =
                    "Remove the oldest entries when a partition exceeds this size per replica, such as 10GiB.")
    private String bytes;

    @Option(
            names = "--keep-entries",
            paramLabel = "N",
            description = "Remove the oldest entries when a partition has more than N.")
    private Long entries;

    @Option(
            names = "--keep-unread",
            description =
                    "Keep entries that a cursor has not read or a group has not finished, regardless"
                            + " of the limits. Kafka consumer groups count too. If no limit is set,"
                            + " remove the entries that all cursors and groups have passed.")
    private boolean unread;

    @Option(
            names = "--no-keep-unread",
            description =
                    "Turn off --keep-unread, which otherwise stays on when you change the limits.")
    private boolean dropsUnread;

    @Option(
            names = "--keep-everything",
            description =
                    "Remove all limits. A compacted topic stays compacted, and keeps --keep-unread.")
    private boolean everything;

    /** An age, and whether it was a number without a unit. */
    record Age(Duration span, boolean isBare) {}

    static final class AgeConverter implements CommandLine.ITypeConverter<Age> {
        @Override
        public Age convert(String text) {
            return new Age(new DurationConverter().convert(text), text.matches("[0-9]+"));
        }
    }

    /** Checks the options, warns about an age without a unit, and returns whether any was given. */
    public boolean check(CommandSpec spec) {
        CommandLine command = spec.commandLine();
        if (everything && (isLimited() || unread)) {
            throw new ParameterException(
                    command, "--keep-everything cannot be combined with other --keep options");
        }
        if (unread && dropsUnread) {
            throw new ParameterException(
                    command, "--keep-unread cannot be combined with --no-keep-unread");
        }
        rule(command, Retention.EVERYTHING);
        if (age != null && age.isBare()) {
            long seconds = age.span().toSeconds();
            WalrusCommand.rootOf(spec)
                    .note(
                            "warning: --keep-age %s has no unit and is read as seconds. Write %ss for seconds, or %sd for days."
                                    .formatted(seconds, seconds, seconds));
        }
        return isLimited() || unread || dropsUnread || everything;
    }

    /** The rule that replaces the current one. Only an explicit option turns off its guard. */
    public Retention rule(CommandLine command, Retention current) {
        if (everything) {
            return Retention.EVERYTHING;
        }
        if (dropsUnread && !isLimited()) {
            return new Retention(current.ageMillis(), current.bytes(), current.entries(), false);
        }
        return new Retention(
                millis(command),
                size(command),
                count(command),
                unread || current.unread() && !dropsUnread);
    }

    /** Likewise for a topic. Lifting its limits must not let compaction overtake its readers. */
    public Retention rule(CommandLine command, ServerConnection connection, TopicPartitions topic) {
        Retention current = RetentionText.ruleIn(topic.state().retention());
        boolean keepsGuard =
                everything
                        && current.unread()
                        && !dropsUnread
                        && topic.state().isCompacted()
                        && Preview.isSupported(connection, topic.name());
        return keepsGuard ? UNREAD : rule(command, current);
    }

    private boolean isLimited() {
        return age != null || bytes != null || entries != null;
    }

    private long millis(CommandLine command) {
        return age == null ? 0 : atLeastOne(command, "--keep-age", age.span().toMillis());
    }

    private long count(CommandLine command) {
        return entries == null ? 0 : atLeastOne(command, "--keep-entries", entries);
    }

    private long size(CommandLine command) {
        if (bytes == null) {
            return 0;
        }
        long size =
                ByteSize.parse(bytes)
                        .orElseThrow(
                                () ->
                                        new ParameterException(
                                                command,
                                                "--keep-bytes must be a size such as 10GiB or 500MB, got "
                                                        + bytes));
        return atLeastOne(command, "--keep-bytes", size);
    }

    private static long atLeastOne(CommandLine command, String what, long value) {
        if (value < 1) {
            throw new ParameterException(command, what + " must be greater than 0, got " + value);
        }
        return value;
    }
}
