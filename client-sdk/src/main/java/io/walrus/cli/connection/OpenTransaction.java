package io.walrus.cli.connection;

import io.walrus.client.Place;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TransactionCommand;
import io.walrus.report.PartitionStatus;
import io.walrus.report.TopicState;
import java.util.Optional;

/**
 * The oldest open transaction of a partition, before which readers stop.
 *
 * @param offset the topic offset of its first record, which is the last stable offset
 */
public record OpenTransaction(String partition, long number, long offset) {
    /** Asks the leader, unless the partition's STATE shows that it has had no transactions. */
    public static Optional<OpenTransaction> in(
            ServerConnection connection, String partition, TopicState state) {
        if (!state.hasMarkers()) {
            return Optional.empty();
        }
        var request = new TransactionCommand.Status(partition);
        Reply reply = connection.retry(() -> connection.client().send(request));
        PartitionStatus status =
                ServerConnection.report(ServerConnection.accepted(reply), PartitionStatus.class);
        return status.open().stream()
                .findFirst()
                .map(open -> new OpenTransaction(partition, open.transaction(), status.stable()));
    }

    /** Returns the earlier of an end and the transaction's first record. */
    public Place limit(ServerConnection connection, Place end) {
        Place first = connection.retry(() -> connection.client().locate(partition, offset));
        return first.compareTo(end) < 0 ? first : end;
    }

    /** Explains why a command has stopped early. */
    public String note() {
        return "this leaves out %s from offset %s, where an open transaction begins; see 'walrus transaction show %s'"
                .formatted(partition, offset, number);
    }
}
