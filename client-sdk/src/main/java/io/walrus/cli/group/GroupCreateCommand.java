package io.walrus.cli.group;

import io.walrus.cli.command.ChangeOptions;
import io.walrus.cli.command.PlaceParser;
import io.walrus.cli.command.Preview;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.output.CliFailure;
import io.walrus.client.Place;
import io.walrus.client.TopicGroupOptions;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
import io.walrus.report.GroupReport;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code walrus group create TOPIC GROUP}. */
@CommandLine.Command(
        name = "create",
        description = "Create a group, or change the settings of an existing one.")
final class GroupCreateCommand extends ServerCommand implements Runnable {

    @Mixin private ChangeOptions review;
    @Mixin private GroupName group;

    @Option(
            names = "--from",
            paramLabel = "POSITION",
            description =
                    "Where a new group starts: offset:N, beginning, end, or a time such as"
                            + " -1h. It does not move an existing group. Default: beginning.")
    private String from;

    @Option(
            names = "--deliveries",
            paramLabel = "N",
            description =
                    "Dead-letter an entry after N deliveries without an"
                            + " acknowledgement, or never if N is 0. Default for a new group: 10.")
    private Integer deliveries;

    @Option(
            names = "--dead-letters",
            paramLabel = "NAME",
            description =
                    "The topic that receives dead letters. Default for a new group: TOPIC.GROUP.dead.")
    private String deadLetters;

    @Option(
            names = "--by-key",
            description =
                    "Deliver entries that have the same key one at a time, in"
                            + " order. This can only be set for a new group.")
    private boolean isByKey;

    @Override
    public void run() {
        CommandLine command = commandLine();
        group.check(command);
        PlaceParser place = PlaceParser.parse(command, "--from", from == null ? "beginning" : from);
        ServerConnection connection = connect();
        Map<String, Place> starts = new LinkedHashMap<>();
        String outcome = "OK";
        if (from == null) {
            starts.put(group.topic(), Place.FIRST);
        } else {
            TopicPartitions partitions = TopicPartitions.of(connection, group.topic());
            place.checkAppliesTo(partitions);
            for (String partition : partitions.names()) {
                Place start = place.in(connection.client(), partition);
                String checked = checkStart(connection, partition, start, place.isFixed());
                outcome = outcome.equals("OK") ? checked : outcome;
                starts.put(partition, start);
            }
        }
        var options = new TopicGroupOptions().setOrderedByKey(isByKey);
        if (deliveries != null) {
            options.setDeliveriesMax(deliveries);
        }
        if (deadLetters != null) {
            options.setDeadLetters(deadLetters);
        }
        try {
            if (!review.allows(root(), previews(connection))) {
                root().writeLine("would create or change " + group);
                return;
            }
            starts.forEach(
                    (partition, start) ->
                            ServerConnection.await(
                                    connection
                                            .client()
                                            .group(partition, group.name())
                                            .create(options.setStart(start))));
        } catch (IllegalArgumentException illegal) {
            throw usageError(illegal.getMessage());
        }
        root().note(outcome);
    }

    /** Only new settings for an existing group can end a guarantee. */
    private List<Preview> previews(ServerConnection connection) {
        if ((deliveries == null && deadLetters == null)
                || !(connection.ask(new GroupCommand.State(group.topic(), group.name()))
                        instanceof Reply.Json reply)) {
            return List.of();
        }
        GroupReport state = ServerConnection.report(reply, GroupReport.class);
        int deliveriesMax = deliveries == null ? state.maxDeliveries() : deliveries;
        String letters = deadLetters == null ? state.deadLetterTopic() : deadLetters;
        return Preview.ofEach(
                connection,
                TopicPartitions.of(connection, group.topic()).names(),
                name -> new GroupCommand.Set(name, group.name(), 1, 0, deliveriesMax, letters));
    }

    /**
     * Returns what to print on success. This command does not move an existing group, but scripts
     * repeat the command that created it. So the command fails only if it cannot be such a
     * repetition.
     */
    private String checkStart(
            ServerConnection connection, String partition, Place start, boolean isFixed) {
        var question = new GroupCommand.State(partition, group.name());
        Reply reply = connection.ask(question);
        if (reply instanceof Reply.Err err) {
            return switch (err.code()) {
                case NO_GROUP, NO_TOPIC -> "OK";
                case FORBIDDEN ->
                        ("warning: this token is not allowed to check whether %s"
                                        + " already existed; if it did, --from was not applied")
                                .formatted(group);
                default -> throw ServerConnection.refused(err);
            };
        }
        GroupReport state = ServerConnection.report(reply, GroupReport.class);
        var position = new Place(state.segment(), state.offset());
        String where = position + (partition.equals(group.topic()) ? "" : " in " + partition);
        String cure =
                "To move it, run 'walrus group move %s %s POSITION --yes'"
                        .formatted(group.topic(), group.name());
        if (!mayBeRepetition(state, position, start, isFixed)) {
            throw CliFailure.refused(
                    ("%s already exists and is at %s, and --from %s cannot move it, so nothing was changed."
                                    + " %s. To change only its settings, omit --from")
                            .formatted(group, where, from, cure));
        }
        return "warning: --from %s was not applied, because %s already exists; it stays at %s. %s"
                .formatted(from, group, where, cure);
    }

    /** It is unknown which place {@code end} or a time meant when the group was created. */
    private static boolean mayBeRepetition(
            GroupReport state, Place position, Place start, boolean isFixed) {
        if (!isFixed) {
            return true;
        }
        // The start is unknown once a node of an earlier release has coordinated the group.
        return state.startSegment() != null
                ? start.equals(new Place(state.startSegment(), state.startOffset()))
                : start.compareTo(position) <= 0;
    }
}
