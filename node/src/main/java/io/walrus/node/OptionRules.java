package io.walrus.node;

import static io.walrus.node.NodeOptions.NO_PORT;
import static io.walrus.node.options.NodeOption.MEMORY_BYTES_MAX;

import io.walrus.metadata.ReadRule;
import io.walrus.node.NodeOptions.Draft;
import io.walrus.text.TimeSpan;
import io.walrus.wal.Backend;
import io.walrus.wal.FsyncPolicy;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.util.List;

/** Parses and validates the values of {@link NodeOptions}, beyond their ranges. */
final class OptionRules {

    /** What is printed instead of the cluster secret. */
    static final String HIDDEN_SECRET = "(hidden)";

    private static final long MEMORY_BYTES_MIN = 4 << 20;

    private OptionRules() {}

    /** Creates options from a draft, which validates them. */
    static NodeOptions build(Draft draft) {
        RecordComponent[] components = NodeOptions.class.getRecordComponents();
        var types = new Class<?>[components.length];
        var values = new Object[components.length];
        try {
            for (int i = 0; i < components.length; i++) {
                types[i] = components[i].getType();
                values[i] = Draft.class.getField(components[i].getName()).get(draft);
            }
            return NodeOptions.class.getConstructor(types).newInstance(values);
        } catch (InvocationTargetException refused) {
            throw refused.getCause() instanceof RuntimeException cause
                    ? cause
                    : new IllegalStateException(refused);
        } catch (ReflectiveOperationException missing) {
            throw new IllegalStateException(
                    "NodeOptions.Draft must have a field for each record component", missing);
        }
    }

    static void checkJoin(int clientPort, List<String> join, boolean bootstrap) {
        if (bootstrap && join.isEmpty()) {
            throw new IllegalArgumentException(
                    "--bootstrap requires --join with the Raft addresses of all nodes");
        }
        if (clientPort == NO_PORT && !join.isEmpty()) {
            throw new IllegalArgumentException(
                    "a node that joins a cluster must have a client port, because other nodes"
                            + " forward requests to it; got -1 (no port)");
        }
    }

    static void checkMemory(long memoryBytesMax) {
        MEMORY_BYTES_MAX.check(memoryBytesMax);
        if (0 < memoryBytesMax && memoryBytesMax < MEMORY_BYTES_MIN) {
            throw new IllegalArgumentException(
                    "memory budget: expected 0 (derived from the heap) or at least 4 MiB, got "
                            + memoryBytesMax);
        }
    }

    static void checkTls(String tlsCert, String tlsKey, String tlsCa, boolean httpTls) {
        if (tlsCert.isEmpty() != tlsKey.isEmpty() || (tlsCert.isEmpty() && !tlsCa.isEmpty())) {
            throw new IllegalArgumentException(
                    "TLS requires both a certificate and its key (--tls-cert and --tls-key); got certificate '%s', key '%s', CA '%s'"
                            .formatted(tlsCert, tlsKey, tlsCa));
        }
        if (httpTls && tlsCert.isEmpty()) {
            throw new IllegalArgumentException(
                    "--http-tls requires a certificate and its key; set --tls-cert and --tls-key");
        }
    }

    static void checkRaftTls(String raftTls, String tlsCert) {
        if (!List.of("off", "optional", "required").contains(raftTls)) {
            throw new IllegalArgumentException(
                    "Raft TLS: expected off, optional or required, got '" + raftTls + "'");
        }
        if (raftTls.equals("required") && tlsCert.isEmpty()) {
            throw new IllegalArgumentException(
                    "--raft-tls required needs a certificate and its key; set --tls-cert and --tls-key");
        }
    }

    static void checkZone(String zone) {
        if (!zone.matches("[A-Za-z0-9._-]{0,63}")) {
            throw new IllegalArgumentException(
                    "zone: expected up to 63 letters, digits, '.', '_' and '-', such as eu-west-1a, got '%s'"
                            .formatted(zone));
        }
    }

    /** Printed options may be saved as a configuration file, and everyone knows the placeholder. */
    static void checkSecret(String clusterSecret) {
        if (clusterSecret.equals(HIDDEN_SECRET)) {
            throw new IllegalArgumentException(
                    "clusterSecret: expected the secret, got the placeholder that --print-config prints; replace it, or set WALRUS_CLUSTER_SECRET");
        }
    }

    static void checkTokens(String tokensFile, String clusterSecret) {
        if (!tokensFile.isEmpty() && clusterSecret.isEmpty()) {
            throw new IllegalArgumentException(
                    "--tokens requires a cluster secret, because a client could otherwise"
                            + " impersonate a node; set WALRUS_CLUSTER_SECRET");
        }
    }

    static void checkKafkaAdvertise(String text) {
        if (isWildcard(Advertised.parse("Kafka advertise address", text, false).host())) {
            throw new IllegalArgumentException(
                    "Kafka advertise address: expected an address that clients can connect to, got '%s'"
                            .formatted(text));
        }
    }

    /** Whether a host without brackets stands for all addresses of the machine. */
    static boolean isWildcard(String host) {
        return host.equals("0.0.0.0") || host.matches("[0:]*:[0:]*");
    }

    /** Validates a host, and removes the brackets of an IPv6 address. */
    static String hostOf(String what, String text) {
        boolean isPlain = text.matches("[A-Za-z0-9._-]*");
        if (isPlain) {
            return text;
        }
        Advertised host = Advertised.parse(what, text, false);
        if (host.port() != 0) {
            throw new IllegalArgumentException(
                    "%s: expected a host without a port, got '%s'; the port is a separate option"
                            .formatted(what, text));
        }
        return host.host();
    }

    static ReadRule readRule(String text) {
        if (!List.of("at-most-once", "strictly-at-once", "at-least-once").contains(text)) {
            throw new IllegalArgumentException(
                    "reads: expected at-most-once or at-least-once, got '" + text + "'");
        }
        return ReadRule.of(text);
    }

    static Backend parseStorage(String text) {
        return switch (text) {
            case "mapped" -> Backend.MAPPED;
            case "channel" -> Backend.FILE_CHANNEL;
            case "io-uring" -> Backend.IO_URING;
            case "auto" -> Backend.AUTO;
            default ->
                    throw new IllegalArgumentException(
                            "storage: expected mapped, channel, io-uring or auto, got '%s'"
                                    .formatted(text));
        };
    }

    static FsyncPolicy parseFsync(String text) {
        try {
            if (text.equals("each")) {
                return FsyncPolicy.each();
            }
            if (text.equals("none")) {
                return FsyncPolicy.none();
            }
            if (text.startsWith("window:")) {
                return FsyncPolicy.window(millis(text.substring("window:".length())));
            }
            return FsyncPolicy.every(millis(text));
        } catch (NumberFormatException unreadable) {
            throw new IllegalArgumentException(
                    "fsync: expected each, none, window:<ms> or <ms>, got '" + text + "'");
        }
    }

    private static Duration millis(String text) {
        long millis =
                TimeSpan.parse(text).map(Duration::toMillis).orElseGet(() -> Long.valueOf(text));
        if (millis < 1) {
            throw new NumberFormatException();
        }
        return Duration.ofMillis(millis);
    }
}
