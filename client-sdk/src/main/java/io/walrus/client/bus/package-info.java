/**
 * An event bus that stores its messages in topics. Messages wait for consumers that start later,
 * and are redelivered until a consumer acknowledges them.
 *
 * <p>Start with {@link io.walrus.client.bus.DurableEventBus}. Each address is a topic, and each
 * named subscriber is a group of that topic. One more group distributes point-to-point messages
 * among the workers. {@link io.walrus.client.bus.EventBusBridge} connects code that uses only the
 * Vert.x event bus.
 */
package io.walrus.client.bus;
