/**
 * The Kafka APIs that write and read records: Produce, Fetch, ListOffsets, OffsetForLeaderEpoch and
 * InitProducerId. Each Kafka record is stored as one entry, so batches are taken apart when they
 * arrive and assembled again when they are fetched. This package is internal.
 */
package io.walrus.node.kafka.data;
