/**
 * The Kafka APIs that write and read records: Produce, Fetch, ListOffsets, OffsetForLeaderEpoch and
 * InitProducerId. Each Kafka record is stored as one entry, so batches are taken apart when they
 * arrive and assembled again when they are fetched. This package is internal.
 *
 * <p>Kafka's classes parse requests and check batches, but Walrus converts the records. Kafka's
 * iterator and builder allocate several objects per record. One pass between the two formats
 * allocates none.
 */
package io.walrus.node.adapter.kafka.data;
