/**
 * Reports the metrics of a client to Micrometer. Only this package needs {@code
 * io.micrometer:micrometer-core}, which is an optional dependency, so an application that uses it
 * must add that library itself. Start with {@link
 * io.walrus.client.micrometer.MicrometerClientMetrics}.
 */
package io.walrus.client.micrometer;
