package io.walrus.protocol.internal;

import io.walrus.internal.wire.ErrorToken;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Reply;

/**
 * Writes and reads {@link KnownFields#PARTITIONS}, which keeps a request from reaching a key's
 * former partition. A number of 0 stands for a request without the field, which is never refused.
 */
public final class PartitionFence {
    private PartitionFence() {}

    /** Returns the request as one that was routed by this number of partitions. */
    public static Command.OnTopic on(Command.OnTopic request, int partitions) {
        return partitions == 0
                ? request
                : Fields.of(request).with(KnownFields.PARTITIONS, (long) partitions).on(request);
    }

    /** Returns the fields of requests that are routed by this number. They may share them. */
    public static Fields fieldsOf(int partitions) {
        return Fields.NONE.with(KnownFields.PARTITIONS, (long) partitions);
    }

    /** Returns the number of partitions by which a request was routed. */
    public static int of(Fields fields) {
        return (int) Math.min(Integer.MAX_VALUE, fields.numberOr(KnownFields.PARTITIONS, 0));
    }

    /** Clients read the right number from it, as they do from {@link Partition#refusal}. */
    public static Reply.Err refusal(String partition, int routedBy, int found) {
        String why =
                "the request was routed by %s partitions, but topic %s has %s; nothing was done, so choose the partition again"
                        .formatted(routedBy, Partition.of(partition).topic(), found);
        return new Reply.Err(ErrorCode.BAD_REQUEST, ErrorToken.PARTITIONED.mark(found, why));
    }
}
