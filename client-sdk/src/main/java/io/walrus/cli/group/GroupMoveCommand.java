package io.walrus.cli.group;

import io.walrus.cli.command.Confirmation;
import io.walrus.cli.command.PlaceParser;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.connection.TopicStates;
import io.walrus.client.Place;
import io.walrus.protocol.GroupCommand;
import io.walrus.report.GroupReport;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code walrus group move TOPIC GROUP POSITION}. */
@CommandLine.Command(
        name = "move",
        aliases = "seek",
        description = "Move a group to an offset or a time, to replay or skip entries.",
        footer = {
            "",
            "Entries before that position count as done, even if a worker has not finished them. All later entries are delivered as if they were new. Workers may keep running.",
            "",
            "A Kafka consumer group can be moved only while it has no members."
        })
final class GroupMoveCommand extends ServerCommand implements Runnable {
    @Mixin private GroupName group;

    @Mixin private KafkaOption kafka;

    @Parameters(
            index = "2",
            paramLabel = "POSITION",
            description =
                    "The next entry to deliver: offset:N, beginning, end, or a time such as -1h.")
    private String text;

    @Mixin private Confirmation confirmation;

    @Option(
            names = "--dry-run",
            description =
                    "Show where the group is and where it would continue, without changing anything.")
    private boolean isTrial;

    /** The move in one partition. */
    private record Step(long topicId, String partition, Place from, Place to) {}

    @Override
    public void run() {
        CommandLine command = commandLine();
        group.checkTopic(command);
        PlaceParser place = PlaceParser.parseUnambiguous(command, "POSITION", text);
        if (!isTrial) {
            confirmation.require(
                    spec(),
                    "discards the progress of %s, and moves it to %s".formatted(group, text));
        }
        ServerConnection connection = connect();
        kafka.find(command, connection, group)
                .ifPresentOrElse(
                        found -> found.move(root(), place, isTrial),
                        () -> moveWorkQueue(connection, place));
    }

    private void moveWorkQueue(ServerConnection connection, PlaceParser place) {
        for (Step step : plan(connection, place)) {
            String what = describe(step, at -> offsetOf(connection, step.partition(), at));
            if (isTrial) {
                // Scripts read places from this line.
                root().writeLine("would move " + describe(step, Place::toString));
                root().note("that moves " + what);
            } else {
                connection.call(
                        step.topicId(),
                        new GroupCommand.Move(
                                step.partition(),
                                group.name(),
                                step.to().segment(),
                                step.to().offset()));
                root().note("OK: moved " + what);
            }
        }
    }

    private String describe(Step step, Function<Place, String> position) {
        return "group %s of %s from %s to %s"
                .formatted(
                        group.name(),
                        step.partition(),
                        position.apply(step.from()),
                        position.apply(step.to()));
    }

    /** A place that was removed long ago no longer has a known offset. */
    private static String offsetOf(ServerConnection connection, String partition, Place place) {
        return ServerConnection.await(
                connection
                        .client()
                        .topicOffset(partition, place)
                        .map(offset -> "offset " + offset)
                        .otherwise(place.toString()));
    }

    /** Looks up every partition first, so that a failed look-up moves nothing. */
    private List<Step> plan(ServerConnection connection, PlaceParser place) {
        TopicPartitions partitions = TopicPartitions.of(connection, group.topic());
        place.checkAppliesTo(partitions);
        var steps = new ArrayList<Step>();
        partitions
                .states(connection)
                .forEach(
                        (partition, state) -> {
                            var question = new GroupCommand.State(partition, group.name());
                            GroupReport now = connection.call(question, GroupReport.class);
                            Place to = place.in(connection.client(), partition);
                            Place start = TopicStates.start(state);
                            steps.add(
                                    new Step(
                                            state.topicId(),
                                            partition,
                                            new Place(now.segment(), now.offset()),
                                            to.compareTo(start) < 0 ? start : to));
                        });
        return steps;
    }
}
