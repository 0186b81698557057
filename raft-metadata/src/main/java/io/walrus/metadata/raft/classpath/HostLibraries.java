package io.walrus.metadata.raft.classpath;

import com.alipay.sofa.jraft.rpc.ProtobufMsgFactory;
import com.alipay.sofa.jraft.rpc.RaftRpcFactory;
import com.alipay.sofa.jraft.rpc.RpcRequests.PingRequest;
import com.alipay.sofa.jraft.util.JRaftServiceLoader;
import com.google.protobuf.Message;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.security.CodeSource;
import java.util.HashSet;

/** Rejects library versions that would otherwise fail later, with an error that hides the cause. */
public final class HostLibraries {

    private HostLibraries() {}

    /**
     * Checks the major version of Vert.x. The client module has the same check, because neither
     * module depends on the other.
     *
     * @throws IllegalStateException unless it is 5, or has been repackaged without its version
     */
    public static void requireVertx() {
        try (InputStream file =
                Vertx.class.getResourceAsStream("/META-INF/vertx/vertx-version.txt")) {
            if (file == null) {
                return;
            }
            String found = new String(file.readAllBytes(), StandardCharsets.UTF_8).strip();
            if (!found.startsWith("5.")) {
                throw new IllegalStateException(
                        ("A Walrus node requires Vert.x 5, but found Vert.x %s. Use Vert.x 5 in this"
                                        + " application, or run the node as a separate process"
                                        + " and use a Kafka client with its Kafka port (--kafka-port).")
                                .formatted(found));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Checks that JRaft's generated code works with the protobuf runtime. Loads many classes, so do
     * not call it on an event loop.
     *
     * <p>Several releases of protobuf can write JRaft's messages but cannot parse them. A single
     * node would start on those, accept entries, and then fail to restart. The working versions are
     * not one range, so this method tries a message instead of comparing numbers.
     *
     * @throws IllegalStateException if it does not work
     */
    public static void requireProtobuf() {
        try {
            Probe.roundTrip();
        } catch (LinkageError | RuntimeException cause) {
            if (!findsTransport()) {
                throw new IllegalStateException(
                        "A Walrus node cannot start, because META-INF/services/com.alipay.sofa.jraft.rpc.RaftRpcFactory does not list its transport. A fat jar must merge the files in META-INF/services: use the ServicesResourceTransformer of Maven Shade, or mergeServiceFiles() of Gradle Shadow.",
                        cause);
            }
            throw new IllegalStateException(
                    ("A Walrus node cannot use the protobuf runtime on the class path (%s), because"
                                    + " JRaft could not read its own log with it. Set"
                                    + " com.google.protobuf:protobuf-java to 3.25.5, 3.25.8 or"
                                    + " 4.33.1, or run the node as a separate process.")
                            .formatted(protobufLocation()),
                    cause);
        }
    }

    /**
     * Like {@link #requireProtobuf}, unless protobuf is in the same jar as this class, as in the
     * runnable jar. Its first use prints a warning, which would precede the message about a
     * directory or port in use. A bundled protobuf is checked after those.
     */
    public static void requireProtobufEarly() {
        CodeSource own = HostLibraries.class.getProtectionDomain().getCodeSource();
        if (own == null || !String.valueOf(own.getLocation()).equals(protobufLocation())) {
            requireProtobuf();
        }
    }

    /** JRaft registers its messages with a transport, and fails like this if it has none. */
    private static boolean findsTransport() {
        var names = new HashSet<String>();
        JRaftServiceLoader.load(RaftRpcFactory.class)
                .classIterator()
                .forEachRemaining(provider -> names.add(provider.getName()));
        return names.contains("io.walrus.metadata.raft.PortRpcFactory");
    }

    private static String protobufLocation() {
        try {
            CodeSource source =
                    Class.forName("com.google.protobuf.MessageLite")
                            .getProtectionDomain()
                            .getCodeSource();
            return source == null ? "location unknown" : String.valueOf(source.getLocation());
        } catch (ClassNotFoundException missing) {
            return "none found";
        }
    }

    /** A class of its own, so that a failure to link it can be caught. */
    private static final class Probe {
        static void roundTrip() {
            byte[] bytes = PingRequest.newBuilder().setSendTimestamp(1).build().toByteArray();
            Message parsed =
                    ProtobufMsgFactory.newMessageByJavaClassName(
                            PingRequest.class.getName(), bytes);
            // JRaft builds its error responses through the descriptors, which this call loads.
            if (parsed.getAllFields().isEmpty()) {
                throw new IllegalStateException("A parsed message has lost its field.");
            }
        }
    }
}
