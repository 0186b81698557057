package io.walrus.node.security;

import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.ServerSSLOptions;
import io.walrus.node.NodeOptions;
import io.walrus.node.security.tls.TlsFiles;
import io.walrus.node.security.tls.TlsSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The TLS options of all of a node's ports. Certificates are read again when their files change,
 * without a restart.
 */
public final class PortTls {

    private final WatchedFiles<TlsSettings> watched;
    private final Consumer<ServerSSLOptions> whenChanged;
    private volatile Optional<TlsSettings> current = Optional.empty();

    /**
     * @param whenChanged takes the options for ports after each change of the files
     */
    PortTls(NodeOptions options, Consumer<ServerSSLOptions> whenChanged) {
        this.whenChanged = whenChanged;
        var files =
                new TlsFiles(
                        Path.of(options.tlsCert()),
                        Path.of(options.tlsKey()),
                        Optional.of(options.tlsCa()).filter(ca -> !ca.isEmpty()).map(Path::of));
        Map<String, Path> byFlag = new HashMap<>();
        if (!options.tlsCert().isEmpty()) {
            byFlag.put("--tls-cert", files.certificate());
            byFlag.put("--tls-key", files.key());
            files.authority().ifPresent(authority -> byFlag.put("--tls-ca", authority));
        }
        this.watched = new WatchedFiles<>(byFlag, () -> read(files), this::take);
    }

    private TlsSettings read(TlsFiles files) throws IOException {
        TlsSettings read = files.read();
        if (current.isPresent()) {
            read.checkAsSuccessorOf(current.get(), Instant.now());
        }
        return read;
    }

    private void take(TlsSettings read) {
        boolean first = current.isEmpty();
        current = Optional.of(read);
        if (!first) {
            whenChanged.accept(read.forClients());
        }
    }

    WatchedFiles<?> files() {
        return watched;
    }

    /** The settings in force; empty without TLS. */
    Optional<TlsSettings> current() {
        return current;
    }

    /** For the client port; null: plain TCP. */
    public ServerSSLOptions forServer() {
        return current.map(TlsSettings::forClients).orElse(null);
    }

    /** For the Raft port of a node that has a certificate. */
    public ServerSSLOptions forRaftPort() {
        return current.orElseThrow().forRaftPort();
    }

    /** For connections to other nodes; null: plain TCP. */
    public ClientSSLOptions forPeers() {
        return current.map(TlsSettings::forPeers).orElse(null);
    }
}
