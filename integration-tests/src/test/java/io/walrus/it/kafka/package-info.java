/**
 * Tests of Kafka's Java client and of the Vert.x Kafka client against a cluster in this process,
 * and the client setup that the fault and upgrade tests share with them. The checks for clients in
 * other languages are in {@code src/clients}. This package is internal.
 */
package io.walrus.it.kafka;
