package io.walrus.node.observe;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.NodeMetadata;
import io.walrus.text.HostPort;
import java.util.HashMap;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The addresses of the nodes as the clients of one listener may know them. Only those of the
 * default listener learn the addresses that nodes use among themselves.
 *
 * @param listener the listener's name, which is empty for the default one
 */
public record ListenerView(ClusterMetadata view, String listener) {
    /** Netty puts the resolved address between the host and the port. */
    private static final Pattern ADDRESS =
            Pattern.compile(
                    "(?<![\\w.-])(\\[[\\w:.%]+]|[\\w.-]+)(?:/(?:\\[[\\w:.%]+]|[\\w.<>]+))?(:\\d+)");

    /** Returns an empty string if the client may not know it. */
    public String raftAddress(NodeMetadata node) {
        return listener.isEmpty() ? node.raftAddress() : "";
    }

    public Optional<String> clientAddress(NodeMetadata node) {
        return view.addressesOf(node.id(), listener).client();
    }

    public Optional<String> kafkaAddress(NodeMetadata node) {
        return view.addressesOf(node.id(), listener)
                .kafka()
                .map(kafka -> kafka.host() + ":" + kafka.port());
    }

    /** Replaces the internal addresses in a message, which any node may have worded. */
    public String translate(String message) {
        if (listener.isEmpty() || message.indexOf(':') < 0) {
            return message;
        }
        var replacements = new HashMap<String, String>();
        for (NodeMetadata node : view.nodes().values()) {
            String shown =
                    clientAddress(node)
                            .or(() -> kafkaAddress(node))
                            .orElse("(node " + node.id() + ")");
            replacements.put(node.raftAddress(), shown);
            replacements.put(node.raftName(), shown);
            replacements.put(HostPort.text(node.clientHost(), node.clientPort()), shown);
        }
        // Two networks may use the same address, and those of this listener must stay.
        for (NodeMetadata node : view.nodes().values()) {
            clientAddress(node).ifPresent(replacements::remove);
            kafkaAddress(node).ifPresent(replacements::remove);
        }
        return ADDRESS.matcher(message)
                .replaceAll(
                        found ->
                                Matcher.quoteReplacement(
                                        replacements.getOrDefault(
                                                found.group(1) + found.group(2), found.group())));
    }
}
