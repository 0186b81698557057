package io.walrus.node.task;

/**
 * Something that keeps failing for one partition, as the health check reports it.
 *
 * @param topic the partition's stored name
 * @param isFinal whether only an operator can end it
 */
public record TopicFailure(String topic, String cause, boolean isFinal) {}
