package io.walrus.client.bus;

import io.walrus.protocol.TopicName;
import java.nio.charset.StandardCharsets;

/**
 * Maps an address to a topic of the same name. Each byte that is not allowed in a topic name is
 * escaped as {@code _-} and two hexadecimal digits, so {@code orders/new} becomes {@code
 * orders_-2fnew}.
 *
 * <p>No two addresses share a topic, because the underscore of a literal {@code _-} is escaped too.
 */
final class AddressTopic {

    /** Topics with this prefix belong to the cluster. */
    private static final String RESERVED = "__group.";

    private AddressTopic() {}

    static String of(String address) {
        if (address == null || address.isEmpty()) {
            throw new IllegalArgumentException("an address must have at least one character");
        }
        byte[] octets = address.getBytes(StandardCharsets.UTF_8);
        var topic = new StringBuilder(octets.length);
        boolean isTaken =
                address.startsWith(RESERVED) || address.equals(".") || address.equals("..");
        for (int i = 0; i < octets.length; i++) {
            if ((i > 0 || !isTaken)
                    && TopicName.isLegal("-" + (char) (octets[i] & 0xff))
                    && !isAmbiguous(octets, i)) {
                topic.append((char) octets[i]);
            } else {
                topic.append("_-%02x".formatted(octets[i] & 0xff));
            }
        }
        if (topic.length() > TopicName.TOPIC_LENGTH_MAX) {
            throw new IllegalArgumentException(
                    "an address must have at most %d characters after escaping; got %d: %s"
                            .formatted(TopicName.TOPIC_LENGTH_MAX, topic.length(), topic));
        }
        return topic.toString();
    }

    private static boolean isAmbiguous(byte[] octets, int i) {
        return octets[i] == '_' && i + 1 < octets.length && octets[i + 1] == '-';
    }
}
