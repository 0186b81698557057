/**
 * Compares Walrus's Kafka listener with Apache Kafka, using Kafka's own performance tools. {@code
 * KafkaBench} runs the rows, {@code Brokers} starts either system, and {@code PerfTools} generates
 * the load. This package is internal.
 */
package io.walrus.bench.kafka;
