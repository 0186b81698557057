package io.walrus.cli.entry;

import io.walrus.cli.input.DurationConverter;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** The options with which a command keeps reading at the end of a topic. */
final class FollowOptions {

    @Option(
            names = {"-f", "--follow"},
            description = "Keep waiting for new entries at the end of the topic.")
    boolean isOn;

    @Option(
            names = "--until-idle",
            paramLabel = "TIME",
            converter = DurationConverter.class,
            description = "With --follow, stop when no entry has arrived for this long.")
    @Nullable Duration untilIdle;

    void check(CommandLine command) {
        if (untilIdle != null && !isOn) {
            throw new CommandLine.ParameterException(command, "--until-idle requires --follow");
        }
    }
}
