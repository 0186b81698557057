package io.walrus.node.assembly;

import io.walrus.internal.NativeLibraries;
import io.walrus.metadata.raft.MetadataStartException;
import io.walrus.metadata.raft.RaftMetadata;
import io.walrus.metadata.raft.RaftMetadataOptions;
import io.walrus.node.NodeOptions;
import io.walrus.node.options.Advertised;
import io.walrus.node.options.ListenerOptions;
import io.walrus.node.options.OptionRules;
import io.walrus.node.security.ConfiguredListeners;
import io.walrus.node.security.SecurityFiles;
import io.walrus.text.PathText;
import io.walrus.wal.Backend;
import io.walrus.wal.Wal;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Finds the reasons why a node cannot start with options that are valid in themselves. It reads the
 * files that the options name, but opens no port and changes no data.
 */
public final class StartProblems {

    /**
     * @param flag the setting that determines the port
     */
    private record Listener(String flag, InetAddress host, int port) {

        boolean collidesWith(Listener other) {
            return port > 0
                    && port == other.port
                    && (host.equals(other.host)
                            || host.isAnyLocalAddress()
                            || other.host.isAnyLocalAddress());
        }
    }

    private final NodeOptions options;
    private final List<String> problems = new ArrayList<>();
    private final List<Listener> listeners = new ArrayList<>();

    private StartProblems(NodeOptions options) {
        this.options = options;
    }

    public static List<String> of(NodeOptions options, Consumer<String> warnings) {
        var found = new StartProblems(options);
        found.checkLimits();
        found.checkPorts();
        found.checkRaftAccess();
        found.checkFiles(warnings);
        found.checkStorage();
        found.attempt("", () -> NodeEnvironment.checkStore(options.objectStore()));
        return List.copyOf(found.problems);
    }

    /** Refuses a data directory such as {@code ~/data}, which an embedded node does not expand. */
    static void checkDataDirText(NodeOptions options) {
        if (!options.dataDir().isEmpty()) {
            PathText.parse(options.dataDir(), Map.of());
        }
    }

    private void checkLimits() {
        attempt("", () -> PartOptions.protocol(options));
        if (options.httpPort() != NodeOptions.NO_PORT) {
            attempt("", () -> PartOptions.console(options));
        }
        if (options.storageWorkers() < 1) {
            problems.add("expected at least 1 storage worker, got " + options.storageWorkers());
        }
    }

    private void checkPorts() {
        List<ListenerOptions.Port> ports = ConfiguredListeners.portsOf(options);
        ports.stream().filter(port -> !port.isKafka()).forEach(this::checkPort);
        checkPort("--raft-host", options.raftHost(), "--raft-port", options.raftPort());
        checkPort("--http-host", options.httpHost(), "--http-port", options.httpPort());
        ports.stream().filter(ListenerOptions.Port::isKafka).forEach(this::checkPort);
    }

    private void checkPort(ListenerOptions.Port port) {
        checkPort(port.hostSetting(), port.host(), port.numberSetting(), port.number());
    }

    private void checkPort(String hostFlag, String host, String flag, int port) {
        if (port == NodeOptions.NO_PORT) {
            return;
        }
        try {
            var listener = new Listener(flag, InetAddress.getByName(host), port);
            for (Listener earlier : listeners) {
                if (listener.collidesWith(earlier)) {
                    problems.add(
                            "%s and %s are both %d; give each its own port"
                                    .formatted(earlier.flag(), flag, port));
                }
            }
            listeners.add(listener);
        } catch (UnknownHostException unknown) {
            problems.add(
                    "%s: cannot resolve %s; choose an address of this machine"
                            .formatted(hostFlag, host));
        }
    }

    private void checkRaftAccess() {
        if (listeners.stream().noneMatch(resolved -> resolved.flag().equals("--raft-port"))) {
            return;
        }
        var member =
                new RaftMetadataOptions()
                        .nodeId(options.nodeId())
                        .raftHost(options.raftHost())
                        .advertiseHost(
                                Advertised.parse("raft", options.raftAdvertiseHost(), false).host())
                        .join(options.join())
                        .sharedSecret(options.clusterSecret())
                        .allowInsecure(options.allowInsecure());
        attempt("", () -> RaftMetadata.checkOptions(member));
    }

    /** A pipe can be read only once, which is left to the node. */
    private void checkFiles(Consumer<String> warnings) {
        Stream<String> tlsFiles =
                ConfiguredListeners.of(options).stream()
                        .map(ListenerOptions::tls)
                        .flatMap(tls -> Stream.of(tls.cert(), tls.key(), tls.ca()));
        if (Stream.concat(tlsFiles, Stream.of(options.tokensFile()))
                .map(Path::of)
                .allMatch(
                        file ->
                                Files.isRegularFile(file)
                                        || Files.isDirectory(file)
                                        || !Files.exists(file))) {
            attempt("", () -> SecurityFiles.check(options).forEach(warnings));
        }
    }

    private void checkStorage() {
        attempt("--data-dir: ", () -> checkDataDirText(options));
        Path existing = options.directory().toAbsolutePath();
        while (!Files.exists(existing) && existing.getParent() != null) {
            existing = existing.getParent();
        }
        if (!Files.isDirectory(existing)) {
            problems.add(
                    "cannot use %s: it is not a directory; choose another --data-dir"
                            .formatted(existing));
        } else if (!Files.isWritable(existing) && !Files.isWritable(existing.resolve("log"))) {
            problems.add(StartFailure.notWritable(existing.toString()));
        }
        if (OptionRules.parseStorage(options.storage()) == Backend.IO_URING) {
            // Netty tries to load its native code only once.
            NativeLibraries.fallBackTo(existing);
            Wal.obstacle(Backend.IO_URING)
                    .ifPresent(why -> problems.add("--storage io-uring is not available: " + why));
        }
    }

    private void attempt(String prefix, Runnable check) {
        try {
            check.run();
        } catch (IllegalArgumentException | MetadataStartException refused) {
            problems.add(prefix + refused.getMessage());
        }
    }
}
