package io.walrus.protocol;

/**
 * USAGE, which returns the size of one replica of a partition.
 *
 * <p>In the JSON reply, {@code bytes} is the logical size, which the entries would have without
 * compression, and {@code stored_bytes} is the disk space that they use. {@code segments} has the
 * same two keys for each segment. {@code complete} is false if a segment is left out, because no
 * node that holds it has answered. {@code index_bytes} is the disk space of the key index on the
 * node that answers, if it has one.
 */
public record UsageCommand(String topic) implements Command.OnRecords {
    public UsageCommand {
        TopicName.check(topic);
    }
}
