/**
 * Bytes of commands and states: versioned JSON by Jackson.
 *
 * <p>Called by {@code metadata.raft} and by tools, on any thread; the entry point is {@link
 * io.walrus.metadata.codec.MetadataCodec}. Never does IO, never guesses: an unknown version, type
 * or field is refused.
 *
 * <p>A Raft entry may hold several proposals, one per line. They are applied in order, and each has
 * its own id and outcome. The state remembers the outcomes of each node's last 1,024 proposals.
 *
 * <p>These fields are omitted while they have their default values:
 *
 * <ul>
 *   <li>{@code partitions}, of a partition: The number of partitions of the topic.
 *   <li>{@code settings}, of a partition: The topic's settings: up to 64, with 4,096 characters in
 *       total.
 *   <li>{@code trim}, of a partition: The topic offset and the place of the first entry that the
 *       latest trim left.
 *   <li>{@code producers}, of a partition: The producer checkpoint: a segment number, and up to 256
 *       KiB in Base64.
 *   <li>{@code isUnused}, of an open segment: {@code true} until the command {@code use-segment} is
 *       applied to it.
 *   <li>{@code loss}, of a segment: {@code TAIL} if only some replicas were given up, {@code
 *       GIVEN_UP} after a forced removal, or {@code SKIPPED} if GET and READ pass the segment too.
 *   <li>{@code compacted}, of a segment: Its generation, its numbers of records and tombstones, and
 *       its parts.
 *   <li>{@code compaction}, of a partition: The latest pass, the cleaned offset and up to 16 marks.
 *   <li>{@code keys}, of a partition: Its ends at the growths of its topic, and the state of its
 *       key index.
 *   <li>{@code identity}, of a segment or a running pass: The number with which replicas label
 *       their copies.
 *   <li>{@code digest}, of a segment: The digest of its entries, once a scrub has recorded it.
 *   <li>{@code deleted}, of the cluster: A {@code floor}, and the ids of up to 1,000 deleted {@code
 *       topics} above it.
 *   <li>{@code generation}, of a command that changes replicas: The generation of the segment.
 *   <li>{@code kafkaAddresses}, of the cluster: The host and port that each node advertises to
 *       Kafka clients.
 *   <li>{@code listeners}, of the cluster: The addresses of each node's added listeners, by name.
 *   <li>{@code traits}, of the cluster: Each node's zone, and whether its disk is nearly full.
 *   <li>{@code restore}, the cluster: While a restore is unfinished, the id of its backup and the
 *       partitions that are staged.
 *   <li>{@code reservation}, of {@code restore}: The names of the {@code topics}, and the ids from
 *       {@code firstId} up to {@code endId}.
 * </ul>
 *
 * <p>A restore of the whole cluster keeps the ids of topics, and raises the state's version above
 * them. A restored segment that is empty or given up names node 0 as its only replica.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.metadata.codec;
