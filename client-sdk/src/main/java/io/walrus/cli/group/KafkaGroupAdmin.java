package io.walrus.cli.group;

import io.vertx.core.json.JsonObject;
import io.walrus.cli.command.PlaceParser;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.OutputFormat;
import io.walrus.client.OffsetRange;
import io.walrus.internal.OffsetsChange;
import io.walrus.internal.OffsetsChange.Action;
import io.walrus.internal.OffsetsChange.Offset;
import io.walrus.protocol.KafkaLag;
import io.walrus.protocol.Partition;
import io.walrus.report.TopicState;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/** Shows, moves and deletes a Kafka consumer group in one topic or partition. */
final class KafkaGroupAdmin {

    private final ServerConnection connection;
    private final String group;
    private final TopicPartitions partitions;

    KafkaGroupAdmin(ServerConnection connection, GroupName name) {
        this.connection = connection;
        this.group = name.name();
        this.partitions = TopicPartitions.of(connection, name.topic());
    }

    void show(WalrusCommand root, OutputFormat format) {
        KafkaGroups now = fetch(root);
        JsonObject json = now.json().getJsonObject(0);
        if (format == OutputFormat.JSON) {
            root.writeJson(json);
        } else {
            root.writeLine(
                    "State: %s\nMembers: %s\n\n"
                                    .formatted(
                                            json.getValue("state", "unknown"),
                                            json.getValue("member_count", "unknown"))
                            + now.table());
        }
    }

    /** All partitions move together. */
    void move(WalrusCommand root, PlaceParser place, boolean isTrial) {
        place.checkAppliesTo(partitions);
        KafkaGroups now = fetch(root);
        Iterator<KafkaLag.Position> positions = now.groups().get(0).positions().iterator();
        var offsets = new ArrayList<Offset>();
        var moves = new ArrayList<String>();
        for (var partition : partitions.states(connection).entrySet()) {
            KafkaLag.Position from = positions.next();
            long to = offsetOf(place, partition.getKey(), partition.getValue());
            offsets.add(new Offset(from.partition(), to, ""));
            moves.add(
                    "Kafka group %s of %s from %s to offset:%s"
                            .formatted(
                                    group,
                                    partition.getKey(),
                                    from.committed().isPresent()
                                            ? "offset:" + from.committed().getAsLong()
                                            : "no offset",
                                    to));
        }
        if (!isTrial) {
            send(Action.MOVE, offsets);
            moves.forEach(move -> root.note("OK: moved " + move));
            return;
        }
        moves.forEach(move -> root.writeLine("would move " + move));
        if (now.json().getJsonObject(0).getInteger("member_count", 0) > 0) {
            root.note("warning: the group has live members; stop its consumers before you move it");
        }
    }

    void delete(WalrusCommand root) {
        send(
                Action.DELETE,
                partitions.names().stream()
                        .map(name -> new Offset(Partition.of(name).index(), 0, ""))
                        .toList());
        root.note(
                "OK: deleted the offsets of Kafka group %s in %s"
                        .formatted(group, partitions.name()));
    }

    /**
     * A consumer would replace an offset outside the partition by its {@code auto.offset.reset}.
     */
    private long offsetOf(PlaceParser place, String partition, TopicState state) {
        long offset = place.offsetIn(connection.client(), partition, state);
        OffsetRange range = ServerConnection.await(connection.client().offsets(partition));
        if (offset > range.end()) {
            throw CliFailure.refused(
                    "%s ends at offset %d, so the group cannot move to offset %d"
                            .formatted(partition, range.end(), offset));
        }
        return Math.max(range.start(), offset);
    }

    private KafkaGroups fetch(WalrusCommand root) {
        KafkaGroups all = KafkaGroups.of(connection, partitions, root::note);
        List<KafkaLag> found =
                all.groups().stream().filter(one -> one.group().equals(group)).toList();
        if (found.isEmpty()) {
            throw CliFailure.refused(
                    "cannot fetch the offsets of Kafka group %s; try again".formatted(group));
        }
        return new KafkaGroups(found, all.states());
    }

    /** Kafka's offsets name their topic by the id of partition 0. */
    private void send(Action action, List<Offset> offsets) {
        String topic = Partition.of(partitions.name()).topic();
        TopicState state =
                topic.equals(partitions.name()) ? partitions.state() : connection.state(topic);
        connection.call(
                new OffsetsChange(action, topic, state.topicId(), group, offsets).request());
    }
}
