package io.walrus.client;

import io.walrus.protocol.Partition;

/**
 * Where a record was stored. {@link WalrusClient#topicOffset(RecordPlace)} returns its offset.
 *
 * @param partition the record's topic and partition
 * @param place the record's place in that partition
 */
public record RecordPlace(Partition partition, Place place) {

    @Override
    public String toString() {
        return partition.name() + " " + place;
    }
}
