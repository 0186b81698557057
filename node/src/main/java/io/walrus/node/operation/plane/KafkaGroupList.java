package io.walrus.node.operation.plane;

import java.util.List;

/**
 * The Kafka groups in one partition of the offsets topic.
 *
 * @param omitted the number of further groups, which did not fit into another node's reply
 */
public record KafkaGroupList(List<KafkaGroupStatus> groups, int omitted) {}
